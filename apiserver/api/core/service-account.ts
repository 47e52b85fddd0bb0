import { conflict, fieldInvalid, invalid } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import type { RequestContext } from '../../request.ts';
import { type ObjectMeta, objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, kind, list, message } from '../../scheme/shapes.ts';
import { type TokenRequest, tokenRequest } from '../authentication/token-request.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { localObjectReference, objectReference } from './references.ts';

export const serviceAccount = kind(
  'io.k8s.api.core.v1.ServiceAccount',
  { group: '', version: 'v1', kind: 'ServiceAccount' },
  'ServiceAccount is an identity for workloads, which use it to authenticate to the API server ' +
    'and other services.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    secrets: list(
      2,
      objectReference,
      "Secrets that the account's Pods may use. Enforced only with the deprecated " +
        '`kubernetes.io/enforce-mountable-secrets` annotation.',
      { listType: 'map', listMapKeys: ['name'], merge: 'name' },
    ),
    imagePullSecrets: list(
      3,
      localObjectReference,
      "Secrets with registry credentials. They are added to the account's Pods that specify none of their own.",
      { listType: 'atomic' },
    ),
    automountServiceAccountToken: bool(
      4,
      "Whether to mount a token into the account's Pods. True if unset; a Pod can override it.",
      { optional: true },
    ),
  },
);
export type ServiceAccount = Infer<typeof serviceAccount>;

/** The lifetime of a token whose request names none. */
export const DEFAULT_TOKEN_SECONDS = 3600;

/** Handles a TokenRequest for an existing account. Errors: ApiError. */
export type CreateToken = (
  request: TokenRequest,
  account: ServiceAccount,
  context: RequestContext,
) => Promise<TokenRequest>;

/** ServiceAccount, with serviceaccounts/token. Source: Kubernetes core/v1. */
export function serviceAccounts(createToken: CreateToken, apiAudiences: readonly string[] = []): ResourceDefinition {
  return defineKind(serviceAccount, {
    plural: 'serviceaccounts',
    shortNames: ['sa'],
    scope: 'Namespaced',
    metadataChecks: { onUpdate: ['create', 'update'] },
    undelete: { wave: 'prerequisites', isRoutine: ({ metadata }) => metadata.name === 'default' },
    strategy: { returnsDeleted: true },
    prepareForCreate: keepSecretNames,
    prepareForUpdate: keepSecretNames,
    warnings: (next, old) => (enforcesSecrets(next) && !(old && enforcesSecrets(old)) ? [ENFORCE_WARNING] : []),
    subresources: [
      {
        type: 'action',
        name: 'token',
        verbs: ['create'],
        kind: { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest', schema: tokenRequest },
        returnsBody: true,
        defaults: (body) => {
          (body as TokenRequest).spec.expirationSeconds ??= DEFAULT_TOKEN_SECONDS;
          delete (body as TokenRequest).spec.attestations;
        },
        prepare: (body, parent) => {
          const { metadata, spec } = body as TokenRequest;
          const { metadata: account } = parent as ServiceAccount;
          checkAccount(metadata, account);
          Object.assign(metadata, { name: account.name, uid: account.uid });
          if (!spec.audiences?.length) spec.audiences = [...apiAudiences];
        },
        create: (body, parent, { context }) => createToken(body as TokenRequest, parent as ServiceAccount, context),
      },
    ],
    columns: [nameColumn, ageColumn],
    variants: [[{ until: '1.34' }, { columns: [nameColumn, secretsColumn, ageColumn] }]],
  });
}

const secretsColumn = column<ServiceAccount>(
  'Secrets',
  'Number of Secrets that Pods may use.',
  ({ secrets }) => secrets?.length ?? 0,
);

/**
 * A TokenRequest may name its account again. Errors: ApiError 422, 409. Source: Kubernetes
 * registry/core/serviceaccount/storage TokenREST.
 */
function checkAccount(request: ObjectMeta, account: ObjectMeta): void {
  const { name = '' } = account;
  for (const field of ['name', 'namespace'] as const) {
    const given = request[field] ?? '';
    if (given === '' || given === account[field]) continue;
    const why = `must match the service account ${field} if specified`;
    throw invalid(TOKEN_REQUEST, name, [fieldInvalid(`metadata.${field}`, given, why)]);
  }
  const { uid = '' } = request;
  if (uid === '' || uid === account.uid) return;
  const why = `the UID in the token request (${uid}) does not match the UID of the service account (${account.uid})`;
  throw conflict({ group: TOKEN_REQUEST.group, resource: TOKEN_REQUEST.kind }, name, why);
}

const TOKEN_REQUEST = { group: 'authentication.k8s.io', kind: 'TokenRequest' };

const ENFORCE = 'kubernetes.io/enforce-mountable-secrets';
const ENFORCE_WARNING = `metadata.annotations[${ENFORCE}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets`;

const enforcesSecrets = ({ metadata }: ServiceAccount): boolean => metadata.annotations?.[ENFORCE] !== undefined;

/** An account refers only to Secrets of its own namespace. */
function keepSecretNames(account: ServiceAccount): void {
  if (account.secrets !== undefined) account.secrets = account.secrets.map(({ name }) => (name ? { name } : {}));
}
