import {
  BOOTSTRAP_TOKEN_TYPE,
  bootstrapTokenOf,
  signedClusterInfo,
  tokenExpiryMs,
} from '../../../apiserver/api/core/bootstrap-token.ts';
import { type ConfigMap, configMap as configMapShape } from '../../../apiserver/api/core/config-map.ts';
import { secret as secretShape } from '../../../apiserver/api/core/secret.ts';
import { isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { type Key, relatedByName } from '../../../apiserver/controller-api/watches.ts';

const SYSTEM = 'kube-system';
const CLUSTER_INFO: Key = { namespace: 'kube-public', name: 'cluster-info' };
/**
 * The longest wait for an expiry. The cleaner does not follow the date more closely: an expired token is rejected anyway,
 * and a clock that is ahead for a moment must not delete valid ones.
 */
const RECHECK_MS = 3_600_000;

/**
 * Signs kube-public/cluster-info with every bootstrap token, so that a joining node can verify the cluster.
 * Source: pkg/controller/bootstrap/bootstrapsigner.go.
 */
export const bootstrapSignerController = defineController({
  name: 'bootstrapsigner',
  component: 'bootstrap-signer',
  followsDate: true,
  watches: [
    relatedByName(secretShape, ({ namespace, name }) =>
      namespace === SYSTEM && name.startsWith('bootstrap-token-') ? [CLUSTER_INFO] : [],
    ),
    relatedByName(configMapShape, ({ namespace, name }) =>
      namespace === CLUSTER_INFO.namespace && name === CLUSTER_INFO.name ? [CLUSTER_INFO] : [],
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const info = tools.get(configMapShape, namespace, name);
    if (info?.data === undefined) return;
    // `keelson token create` signs too; a stale cache would remove its signature.
    await tools.fresh(secretShape);
    const tokens = tools.list(secretShape, SYSTEM).flatMap((secret) => bootstrapTokenOf(secret) ?? []);
    const nowMs = tools.clock.wallMs();
    const leftMs = tokens.map(({ expiresMs }) => expiresMs - nowMs).filter((ms) => ms > 0);
    // An expired token is valid again when a clock that was ahead is corrected.
    if (tokens.length > 0) tools.again(leftMs.reduce((a, b) => Math.min(a, b), RECHECK_MS));
    const { data } = info;
    const signed = Object.entries(signedClusterInfo(data, { tokens, nowMs }));
    if (signed.length === Object.keys(data).length && signed.every(([key, value]) => data[key] === value)) return;
    const sign = (draft: ConfigMap): void => {
      // A newer version triggers another call, which reads the tokens again.
      if (draft.metadata.resourceVersion === info.metadata.resourceVersion) draft.data = Object.fromEntries(signed);
    };
    await unless(tools.update(configMapShape, info, sign), isNotFound);
  },
});

/** Deletes bootstrap tokens when they expire. Source: pkg/controller/bootstrap/tokencleaner.go. */
export const tokenCleanerController = defineController({
  name: 'tokencleaner',
  component: 'token-cleaner',
  watches: [relatedByName(secretShape, ({ namespace, name }) => (namespace === SYSTEM ? [{ namespace, name }] : []))],
  async reconcile({ namespace, name }, tools) {
    const secret = tools.get(secretShape, namespace, name);
    if (secret?.type !== BOOTSTRAP_TOKEN_TYPE || secret.metadata.deletionTimestamp) return;
    const leftMs = tokenExpiryMs(secret) - tools.clock.wallMs();
    if (leftMs <= 0) await tools.remove(secretShape, secret);
    else if (Number.isFinite(leftMs)) tools.again(Math.min(leftMs, RECHECK_MS));
  },
});
