// apiserver/api/acme/berth.ts, and one line in apiserver/api/kinds.ts
import { column, nameColumn } from '../../../apiserver/api/columns.ts';
import { defineKind, statusOf } from '../../../apiserver/api/define-kind.ts';
import { immutable, nonNegative } from '../../../apiserver/api/meta/rules.ts';
import { objectMeta } from '../../../apiserver/scheme/meta-v1.ts';
import { type Infer, int32, kind, message, shape, text } from '../../../apiserver/scheme/shapes.ts';

const berthSpec = shape('io.acme.v1.BerthSpec', 'Desired state of a berth.', {
  harbour: text(1, 'Name of the harbour. Cannot be updated.', { required: true }),
  depth: int32(2, 'Depth of the water in metres. Default: 10.', { optional: true }),
});
const berthStatus = shape('io.acme.v1.BerthStatus', 'Observed state of the berth.', {
  ship: text(1, 'Name of the moored ship.'),
});

export const berth = kind(
  'io.acme.v1.Berth',
  { group: 'acme.io', version: 'v1', kind: 'Berth' },
  'A place for a ship.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata.'),
    spec: message(2, berthSpec, 'Desired state of the berth.'),
    status: message(3, berthStatus, 'Observed state of the berth.'),
  },
);
export type Berth = Infer<typeof berth>;

export const berths = defineKind(berth, {
  plural: 'berths',
  scope: 'Namespaced',
  subresources: [statusOf(berth)],
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => {
    spec.depth ??= 10;
  },
  validate: ({ spec }) => nonNegative(spec.depth, 'spec.depth'),
  validateUpdate: (next, old) => immutable(next.spec.harbour, old.spec.harbour, 'spec.harbour'),
  columns: [nameColumn, column('Ship', 'Name of the moored ship.', ({ status }) => status.ship ?? '<none>')],
});
