import { parseCertificateRequest } from '../../../pki/certificate-request.ts';
import { certificatesProblem } from '../../../pki/pem-field.ts';
import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../errors.ts';
import { humanDuration } from '../../printers/duration.ts';
import { groupBy, repeats } from '../../scheme/lists.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import {
  type CertificateSigningRequest,
  type CertificateSigningRequestCondition,
  type CertificateSigningRequestSpec,
  certificateSigningRequest,
  USAGES,
} from './certificate-signing-request.ts';
import { validateSignerName } from './signer-name.ts';

/** CertificateSigningRequest. Source: Kubernetes certificates.k8s.io/v1, registry/certificates/certificates. */
export const certificateSigningRequests = defineKind(certificateSigningRequest, {
  plural: 'certificatesigningrequests',
  shortNames: ['csr'],
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create', 'update'], onStatus: ['create', 'update'] },
  olderVersions: { v1beta1: {} },
  undelete: { isRoutine: () => true },
  subresources: [
    {
      ...statusOf(certificateSigningRequest, {
        prepare: (next, old, nowMs) => {
          const { conditions: _, ...others } = old.status;
          next.status = { ...others, ...withMoments(next, old, nowMs) };
        },
        validate: (next, old) => validateConditions(next, old),
        resetFields: ['spec', 'status.certificate'],
      }),
      name: 'approval',
      hasTable: false,
    },
    statusOf(certificateSigningRequest, {
      resetFields: ['spec', 'status.conditions'],
      prepare: (next, old, nowMs) => {
        keepApproval(next, old);
        Object.assign(next.status, withMoments(next, old, nowMs));
      },
      validate: (next, old) => [
        ...validateConditions(next, old),
        ...validateCertificate(next, old),
        ...validateNoApproval(next, old),
        ...validateIssuedOnce(next, old),
      ],
    }),
  ],
  fieldSelectors: { 'spec.signerName': ({ spec }) => spec.signerName },
  strategy: { validateName: () => [], resetFields: ['spec', 'status'] },
  definition: { rejectsNamespaceSelector: true },
  prepareForCreate: ({ spec }, context) => {
    for (const field of ['username', 'uid', 'groups', 'extra'] as const) delete spec[field];
    if (context === undefined) return;
    const { name, uid, groups, extra } = context.user;
    if (name !== '') spec.username = name;
    if (uid !== '') spec.uid = uid;
    if (groups.length > 0) spec.groups = [...groups];
    if (Object.keys(extra).length > 0)
      spec.extra = Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]]));
  },
  prepareForUpdate: (next, old) => {
    next.spec = structuredClone(old.spec);
  },
  validate: ({ spec }) => validateSpec(spec),
  validateUpdate: () => [],
  columns: [
    nameColumn,
    ageColumn,
    column('SignerName', 'Signer that should issue the certificate.', ({ spec }) => spec.signerName || '<none>'),
    column('Requestor', 'User who created the request.', ({ spec }) => spec.username ?? ''),
    column('RequestedDuration', 'Requested lifetime of the certificate.', ({ spec: { expirationSeconds: seconds } }) =>
      seconds === undefined ? '<none>' : humanDuration(seconds * 1000),
    ),
    column('Condition', 'Whether the request is pending, approved, denied, failed or issued.', stateOf),
  ],
});

function stateOf({ status: { conditions = [], certificate = '' } }: CertificateSigningRequest): string {
  const has = (wanted: string): boolean => conditions.some(({ type }) => type === wanted);
  const approval = has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending';
  return `${approval}${has('Failed') ? ',Failed' : ''}${certificate === '' ? '' : ',Issued'}`;
}

const LEAST_SECONDS = 600;
const LEGACY_SIGNER = 'kubernetes.io/legacy-unknown';

function validateSpec(spec: CertificateSigningRequestSpec): readonly FieldError[] {
  const { request, usages = [], signerName, expirationSeconds } = spec;
  const errors: FieldError[] = [];
  const parsed = parseCertificateRequest(Buffer.from(request ?? '', 'base64'));
  if ('problem' in parsed) errors.push(fieldInvalid('spec.request', request, parsed.problem));
  if (usages.length === 0) errors.push(fieldRequired('spec.usages', ''));
  for (const [i, usage] of usages.entries())
    if (!USAGES.includes(usage)) errors.push(fieldNotSupported(`spec.usages[${i}]`, usage, USAGES));
  for (const [i, isRepeated] of repeats(usages).entries())
    if (isRepeated) errors.push(fieldDuplicate(`spec.usages[${i}]`, usages[i]));
  if (signerName === LEGACY_SIGNER) {
    const why = 'the legacy signerName is not allowed via this API version';
    errors.push(fieldInvalid('spec.signerName', signerName, why));
  } else errors.push(...validateSignerName(signerName, 'spec.signerName'));
  if (expirationSeconds !== undefined && expirationSeconds < LEAST_SECONDS) {
    const why = `may not specify a duration less than ${LEAST_SECONDS} seconds (10 minutes)`;
    errors.push(fieldInvalid('spec.expirationSeconds', expirationSeconds, why));
  }
  return errors;
}

type Conditions = readonly CertificateSigningRequestCondition[];

const conditionsOf = ({ status }: CertificateSigningRequest, wanted?: string): Conditions =>
  (status.conditions ?? []).filter(({ type }) => wanted === undefined || type === wanted);

/**
 * Restores the old approval conditions. If one was added or removed, leaves them unchanged so that validation rejects
 * them.
 */
function keepApproval(next: CertificateSigningRequest, old: CertificateSigningRequest): void {
  for (const type of ['Approved', 'Denied']) {
    const before = [...conditionsOf(old, type)].reverse();
    if (before.length === 0 || before.length !== conditionsOf(next, type).length) continue;
    next.status.conditions = conditionsOf(next).map((one) => (one.type === type ? (before.pop() ?? one) : one));
  }
}

/** Returns the conditions with timestamps where the client set none. */
function withMoments(
  next: CertificateSigningRequest,
  old: CertificateSigningRequest,
  nowMs: number,
): Pick<CertificateSigningRequest['status'], 'conditions'> {
  const now = `${new Date(nowMs).toISOString().slice(0, 19)}Z`;
  const keyOf = ({ type, status }: CertificateSigningRequestCondition): string => JSON.stringify([type, status]);
  const timed = groupBy(
    conditionsOf(old).filter(({ lastTransitionTime }) => lastTransitionTime),
    keyOf,
  );
  const conditions = conditionsOf(next).map((condition) => {
    const same = timed.get(keyOf(condition))?.[0];
    return {
      ...condition,
      lastUpdateTime: condition.lastUpdateTime ?? now,
      lastTransitionTime: condition.lastTransitionTime ?? same?.lastTransitionTime ?? now,
    };
  });
  return conditions.length === 0 ? {} : { conditions };
}

/** The conditions whose status must be True. */
const TRUE_ONLY = ['Approved', 'Denied', 'Failed'];

function validateConditions(next: CertificateSigningRequest, old: CertificateSigningRequest): readonly FieldError[] {
  const field = 'status.conditions';
  const errors: FieldError[] = [];
  const all = conditionsOf(next);
  const wasBoth = conditionsOf(old, 'Approved').length > 0 && conditionsOf(old, 'Denied').length > 0;
  const before = new Set<string>();
  for (const [i, { type, status }] of all.entries()) {
    if (type === '') errors.push(fieldRequired(`${field}[${i}].type`, ''));
    const known = TRUE_ONLY.includes(type) ? ['True'] : ['False', 'True', 'Unknown'];
    if (status === '') errors.push(fieldRequired(`${field}[${i}].status`, ''));
    else if (!known.includes(status)) errors.push(fieldNotSupported(`${field}[${i}].status`, status, known));
    const opposite = type === 'Approved' ? 'Denied' : type === 'Denied' ? 'Approved' : undefined;
    if (!wasBoth && opposite !== undefined && before.has(opposite))
      errors.push(fieldInvalid(field, type, 'Approved and Denied conditions are mutually exclusive'));
    if (before.has(type)) errors.push(fieldDuplicate(`${field}[${i}].type`, type));
    before.add(type);
  }
  for (const type of TRUE_ONLY) {
    if (conditionsOf(next, type).length < conditionsOf(old, type).length)
      errors.push(fieldForbidden(field, `updates may not remove a condition of type ${JSON.stringify(type)}`));
  }
  return errors;
}

const validateNoApproval = (next: CertificateSigningRequest, old: CertificateSigningRequest): readonly FieldError[] =>
  ['Approved', 'Denied']
    .filter((type) => conditionsOf(next, type).length > conditionsOf(old, type).length)
    .map((type) =>
      fieldForbidden('status.conditions', `updates may not add a condition of type ${JSON.stringify(type)}`),
    );

function validateCertificate(
  { status }: CertificateSigningRequest,
  old: CertificateSigningRequest,
): readonly FieldError[] {
  const { certificate = '' } = status;
  if (certificate === '' || certificate === old.status.certificate) return [];
  const problem = certificatesProblem(Buffer.from(certificate, 'base64'));
  return problem === undefined ? [] : [fieldInvalid('status.certificate', '<certificate data>', problem)];
}

function validateIssuedOnce(
  { status }: CertificateSigningRequest,
  old: CertificateSigningRequest,
): readonly FieldError[] {
  const before = old.status.certificate ?? '';
  if (before === '' || before === (status.certificate ?? '')) return [];
  return [fieldForbidden('status.certificate', 'updates may not modify existing certificate content')];
}
