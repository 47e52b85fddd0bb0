import { EXTENSION_GROUPS, judgeTables } from './judge-tables.ts';
import { changedOutcomes } from './recorded.ts';

// The extensions take the most time, and 1.37 has changed few of them. `../cel/dialect.test.ts` has its changes of CEL.
judgeTables(
  'the older cases answer as a real kube-apiserver 1.37',
  '1.37',
  ({ since, group }, name) =>
    since === undefined &&
    (!EXTENSION_GROUPS.includes(group) || (group !== 'cel' && changedOutcomes(name, '1.37').size > 0)),
);
