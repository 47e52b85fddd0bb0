import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { serves } from '../gates/serving.ts';
import { same } from '../meta/rules.ts';
import { mandatoryPriorityLevel } from './mandatory.ts';
import type {
  ExemptPriorityLevelConfiguration,
  LimitedPriorityLevelConfiguration,
  LimitResponse,
  PriorityLevelConfiguration,
  PriorityLevelConfigurationSpec,
  QueuingConfiguration,
} from './priority-level-configuration.ts';

/** Source: Kubernetes pkg/apis/flowcontrol/{v1/defaults.go,validation}. */

const MAX_QUEUES = 10_000_000;
/** Bits of the hash that chooses the queues of a flow. Source: apiserver pkg/util/shufflesharding. */
const HASH_BITS = 60;
const ROUND_TRIP = 'flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares';

export function defaultPriorityLevel({ exempt, limited }: PriorityLevelConfigurationSpec): void {
  if (exempt !== undefined) {
    exempt.nominalConcurrencyShares ??= 0;
    exempt.lendablePercent ??= 0;
  }
  if (limited === undefined) return;
  limited.nominalConcurrencyShares ??= 30;
  limited.lendablePercent ??= 0;
  const { queuing } = limited.limitResponse;
  if (queuing === undefined) return;
  queuing.handSize ||= 8;
  queuing.queues ||= 64;
  queuing.queueLengthLimit ||= 50;
}

/** `shown`: the spec as error messages show it. */
export function validatePriorityLevel(
  { metadata, spec }: PriorityLevelConfiguration,
  shown: () => unknown,
): readonly FieldError[] {
  const { name = '', annotations = {} } = metadata;
  const errors: FieldError[] = [];
  if (Object.hasOwn(annotations ?? {}, ROUND_TRIP))
    errors.push(fieldForbidden('metadata.annotations', `annotation '${ROUND_TRIP}' is forbidden`));
  if ((name === 'exempt') !== (spec.type === 'Exempt'))
    errors.push(fieldInvalid('spec.type', spec.type, "must be 'Exempt' if and only if `name` is 'exempt'"));
  errors.push(...validateSpec(spec));
  const mandatory = mandatoryPriorityLevel(name);
  if (mandatory === undefined) return errors;
  // An administrator may only change how much the exempt level lends.
  const free = name === 'exempt';
  const found = free ? { ...spec, exempt: mandatory.exempt } : spec;
  const part = free ? " except the 'spec.exempt' field" : '';
  if (!same(found, mandatory))
    errors.push(fieldInvalid('spec', shown(), `spec of '${name}'${part} must equal the fixed value`));
  return errors;
}

function validateSpec({ type, limited, exempt }: PriorityLevelConfigurationSpec): readonly FieldError[] {
  if (type === 'Exempt') {
    return [
      ...(limited === undefined ? [] : [fieldForbidden('spec.limited', 'must be nil if the type is not Limited')]),
      ...(exempt === undefined ? [] : validateExempt(exempt)),
    ];
  }
  if (type !== 'Limited') return typeErrors('spec', type, ['Exempt', 'Limited'], { exempt, limited });
  return [
    ...(exempt === undefined ? [] : [fieldForbidden('spec.exempt', 'must be nil if the type is Limited')]),
    ...(limited === undefined
      ? [fieldRequired('spec.limited', 'must not be empty when type is Limited')]
      : validateLimited(limited)),
  ];
}

/** Returns the errors of a union whose type is unknown. From 1.37, they include the members that are set. */
function typeErrors(field: string, type: string, types: readonly string[], members: object): readonly FieldError[] {
  const unsupported = fieldNotSupported(`${field}.type`, type, types);
  if (serves({ until: '1.36' })) return [unsupported];
  const forbidden = Object.entries(members).flatMap(([name, member]) =>
    member === undefined ? [] : [fieldForbidden(`${field}.${name}`, '')],
  );
  return type === '' ? [...forbidden, fieldRequired(`${field}.type`, '')] : [unsupported, ...forbidden];
}

const shares = (value: number | undefined | null, field: string): readonly FieldError[] =>
  (value ?? 0) < 0 ? [fieldInvalid(`${field}.nominalConcurrencyShares`, value, 'must be a non-negative integer')] : [];

const lendable = (value: number | undefined, field: string): readonly FieldError[] =>
  (value ?? 0) < 0 || (value ?? 0) > 100
    ? [fieldInvalid(`${field}.lendablePercent`, value, 'must be between 0 and 100, inclusive')]
    : [];

const validateExempt = (exempt: ExemptPriorityLevelConfiguration): readonly FieldError[] => [
  ...shares(exempt.nominalConcurrencyShares, 'spec.exempt'),
  ...lendable(exempt.lendablePercent, 'spec.exempt'),
];

function validateLimited(limited: LimitedPriorityLevelConfiguration): readonly FieldError[] {
  const { nominalConcurrencyShares, limitResponse, lendablePercent, borrowingLimitPercent: borrowed } = limited;
  const why = 'if specified, must be a non-negative integer';
  return [
    ...shares(nominalConcurrencyShares, 'spec.limited'),
    ...validateResponse(limitResponse, 'spec.limited.limitResponse'),
    ...lendable(lendablePercent, 'spec.limited'),
    ...((borrowed ?? 0) < 0 ? [fieldInvalid('spec.limited.borrowingLimitPercent', borrowed, why)] : []),
  ];
}

function validateResponse({ type, queuing }: LimitResponse, field: string): readonly FieldError[] {
  const at = `${field}.queuing`;
  if (type === 'Reject') {
    const why = 'must be nil if limited.limitResponse.type is not Limited';
    return queuing === undefined ? [] : [fieldForbidden(at, why)];
  }
  if (type !== 'Queue') return typeErrors(field, type, ['Queue', 'Reject'], { queuing });
  if (queuing === undefined) return [fieldRequired(at, 'must not be empty if limited.limitResponse.type is Limited')];
  return validateQueuing(queuing, at);
}

function validateQueuing({ queues, handSize, queueLengthLimit }: QueuingConfiguration, field: string) {
  const errors: FieldError[] = [];
  const wrong = (part: string, value: number, why: string) => errors.push(fieldInvalid(`${field}.${part}`, value, why));
  if (queueLengthLimit <= 0) wrong('queueLengthLimit', queueLengthLimit, 'must be positive');
  if (queues <= 0) wrong('queues', queues, 'must be positive');
  else if (queues > MAX_QUEUES) wrong('queues', queues, `must not be greater than ${MAX_QUEUES}`);
  const bits = Math.ceil(Math.log2(queues) * handSize);
  if (handSize <= 0) wrong('handSize', handSize, 'must be positive');
  else if (handSize > queues) wrong('handSize', handSize, `should not be greater than queues (${queues})`);
  else if (bits > HASH_BITS) {
    const of = `deckSize ${queues} and handSize ${handSize}`;
    wrong('handSize', handSize, `required entropy bits of ${of} should not be greater than ${HASH_BITS}`);
  }
  return errors;
}
