import { EXTENSION_GROUPS, judgeTables } from './judge-tables.ts';
import { changedOutcomes } from './recorded.ts';

// The extensions take the most time, and 1.37 has changed few of them.
judgeTables(
  'the older cases answer as a real kube-apiserver 1.37',
  '1.37',
  ({ since, group }, name) =>
    since === undefined && (!EXTENSION_GROUPS.includes(group) || changedOutcomes(name, '1.37').size > 0),
);
