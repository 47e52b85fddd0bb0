import { fieldInvalid } from '../../errors.ts';
import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import type { KindFacts } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';

/** The end of the names of all webhook configurations, policies and bindings that are read from files. */
export const STATIC_SUFFIX = '.static.k8s.io';

const RESERVED = `names ending with "${STATIC_SUFFIX}" are reserved for static manifest-based configurations and cannot be managed via the API`;

/** The `variants` of those kinds: a new object cannot have such a name. Source: apis/admissionregistration/validation. */
export const reservingStaticNames = <T extends { readonly metadata: ObjectMeta }>(): NonNullable<
  KindFacts<T>['variants']
> => [
  [
    { gate: 'ManifestBasedAdmissionControlConfig' },
    {
      *rules({ metadata: { name = '' } }, old) {
        yield;
        return old === undefined && name.endsWith(STATIC_SUFFIX) ? [fieldInvalid('metadata.name', name, RESERVED)] : [];
      },
    },
  ],
];

/** Warns of such a name where it is accepted: in an update, or while the gate is off. */
export const staticNameWarnings = ({ metadata }: { readonly metadata: ObjectMeta }): readonly string[] =>
  serves({ since: '1.36' }) && metadata.name?.endsWith(STATIC_SUFFIX) ? [`metadata.name: ${RESERVED}`] : [];
