import { EXTENSION_GROUPS, judgeTables } from './judge-tables.ts';

judgeTables('built-in kinds answer as a real kube-apiserver', '1.36', ({ group }) => !EXTENSION_GROUPS.includes(group));
