import { type FieldError, fieldInvalid } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, kind, message, microTime, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { nonNegative } from '../meta/rules.ts';

export const leaseSpec = shape(
  'io.k8s.api.coordination.v1.LeaseSpec',
  'The holder of a lease, and how long it holds it.',
  {
    holderIdentity: text(1, 'Name of the holder.', { optional: true }),
    leaseDurationSeconds: int32(2, 'How long candidates wait after renewTime before they take it.', { optional: true }),
    acquireTime: microTime(3, 'When the holder got it.', { optional: true }),
    renewTime: microTime(4, 'When the holder last renewed it.', { optional: true }),
    leaseTransitions: int32(5, 'How often it changed hands.', { optional: true }),
    strategy: text(6, 'How the holder of a coordinated lease is picked.', { optional: true }),
    preferredHolder: text(7, 'Name of the candidate that should take a coordinated lease over.', { optional: true }),
  },
);

export const lease = kind(
  'io.k8s.api.coordination.v1.Lease',
  { group: 'coordination.k8s.io', version: 'v1', kind: 'Lease' },
  'A lock that runs out unless renewed; for leader election and heartbeats.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, leaseSpec, 'The holder, and how long it holds the lease.'),
  },
);

export type Lease = Infer<typeof lease>;

/** Lease: a lock that runs out. Source: Kubernetes coordination.k8s.io/v1. */
export const leases = defineKind(lease, {
  plural: 'leases',
  scope: 'Namespaced',
  prepareForCreate: (object) => dropCoordination(object),
  prepareForUpdate: dropCoordination,
  validate: ({ spec }) => [
    ...positive(spec.leaseDurationSeconds, 'spec.leaseDurationSeconds'),
    ...nonNegative(spec.leaseTransitions, 'spec.leaseTransitions'),
  ],
  strategy: { allowCreateOnUpdate: true, allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    // Former versions stored leases without a spec.
    column('Holder', 'The candidate that holds the lease.', ({ spec }) => spec?.holderIdentity ?? ''),
    ageColumn,
  ],
});

/**
 * Coordinated leader election is not served, as with kube-apiserver's default feature gates. A Lease that has its
 * fields already keeps them.
 */
function dropCoordination({ spec }: Lease, old?: Lease): void {
  if (old?.spec.strategy === undefined) delete spec.strategy;
  if (old?.spec.preferredHolder === undefined) delete spec.preferredHolder;
}

const positive = (value: number | undefined, field: string): readonly FieldError[] =>
  value === undefined || value > 0 ? [] : [fieldInvalid(field, value, 'must be greater than 0')];
