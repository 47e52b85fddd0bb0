import { judgeTables } from './judge-tables.ts';

judgeTables('what is new in 1.37 answers as a real kube-apiserver', '1.37', ({ since }) => since === '1.37');
