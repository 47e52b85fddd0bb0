import { type Secret, secret as secretShape } from '../../../apiserver/api/core/secret.ts';
import { serviceAccount as accountShape } from '../../../apiserver/api/core/service-account.ts';
import type { Credentials } from '../../../apiserver/controller-api/api-client.ts';
import { isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { keyOf, related } from '../../../apiserver/controller-api/watches.ts';
import { hasIssuerOf } from '../../../pki/root-ca.ts';

const TYPE = 'kubernetes.io/service-account-token';
const NAME = 'kubernetes.io/service-account.name';
const UID = 'kubernetes.io/service-account.uid';

const accountOf = ({ metadata }: Secret): string => metadata.annotations?.[NAME] ?? '';

/**
 * Fills Secrets that request a token of a ServiceAccount, and deletes those whose ServiceAccount is gone. Such tokens
 * do not expire. Source: pkg/controller/serviceaccount/tokens_controller.go.
 */
export const accountTokensController = ({
  issueLegacyToken,
  rootCaPem,
  isRootCaFallback,
}: Credentials): ControllerRecord =>
  defineController({
    name: 'serviceaccount-token',
    component: 'tokens-controller',
    watches: [
      related(secretShape, (secret) => (secret.type === TYPE ? [keyOf(secret)] : [])),
      related(accountShape, ({ metadata }, caches, { now }) =>
        now !== undefined
          ? []
          : (caches.of(secretShape)?.list(metadata.namespace) ?? [])
              .filter((secret) => secret.type === TYPE && accountOf(secret) === metadata.name)
              .map(keyOf),
      ),
    ],
    async reconcile({ namespace, name }, tools) {
      if (tools.get(secretShape, namespace, name)?.type !== TYPE) return;
      // The cache has only a summary.
      const secret = await tools.live(secretShape, namespace, name);
      if (secret === undefined || secret.type !== TYPE) return;
      // The ServiceAccount may be newer than the cache.
      const account = await tools.live(accountShape, namespace, accountOf(secret));
      const { annotations = {} } = secret.metadata;
      const uid = account?.metadata.uid ?? '';
      if (account === undefined || (annotations[UID] && annotations[UID] !== uid))
        return tools.remove(secretShape, secret);
      const { token: known, namespace: home } = secret.data ?? {};
      const published = Buffer.from(secret.data?.['ca.crt'] ?? '', 'base64');
      const isKept = isRootCaFallback === true && hasIssuerOf(published.toString(), rootCaPem);
      const certificate = (isKept ? published : Buffer.from(rootCaPem)).toString('base64');
      if (known && home && secret.data?.['ca.crt'] === certificate) return;
      const owner = { name: account.metadata.name ?? '', uid };
      const token =
        known || Buffer.from(await issueLegacyToken({ namespace, secret: name, account: owner })).toString('base64');
      const fill = (draft: Secret): void => {
        draft.metadata.annotations = { ...draft.metadata.annotations, [UID]: uid };
        const filled = { 'ca.crt': certificate, namespace: Buffer.from(namespace).toString('base64'), token };
        draft.data = { ...draft.data, ...filled };
      };
      await unless(tools.update<Secret>(secretShape, secret, fill), isNotFound);
    },
  });
