import { EXTENSION_GROUPS, judgeTables } from './judge-tables.ts';

judgeTables('extensions and apply answer as a real kube-apiserver', '1.36', ({ group }) =>
  EXTENSION_GROUPS.includes(group),
);
