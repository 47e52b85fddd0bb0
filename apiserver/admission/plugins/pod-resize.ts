import type { Node } from '../../api/core/node.ts';
import type { Pod } from '../../api/core/pod.ts';
import { amountsOfPod } from '../../api/core/pod-amounts.ts';
import { same } from '../../api/meta/rules.ts';
import { ApiError } from '../../errors.ts';
import { parseQuantity } from '../../scheme/quantity.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/** Rejects resizing a running Pod beyond its node's capacity. Source: plugin/pkg/admission/podresize. */
export function podResizeValidator({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  return {
    name: 'PodResizeValidator',
    endpoints: ['pods/resize'],
    async validate(request) {
      const change = changeOf<Pod>(request, 'pods', ['resize']);
      if (change?.old === undefined || same(change.object.spec, change.old.spec)) return;
      const { spec } = change.object;
      if (!spec.nodeName) return;
      const node = await nodeOf(request, spec.nodeName, objects);
      const system = node.metadata.labels?.['kubernetes.io/os'] ?? 'linux';
      if (system !== 'linux') {
        const why = `pod resize is only supported on linux nodes, node "${spec.nodeName}" is "${system}"`;
        throw withCause(refused(request, why), 'UnsupportedPlatform');
      }
      const lacking = lackOf(change.object, node);
      if (lacking.length > 0) {
        const why = `node didn't have enough allocatable resources: ${lacking.join('; ')}`;
        throw withCause(refused(request, why), 'NodeCapacity');
      }
    },
  };
}

/** Returns the Pod's node. Errors: ApiError 403 if it does not exist. */
export async function nodeOf(
  request: AdmissionRequest,
  name: string,
  objects: AdmissionServices['objects'],
): Promise<Node> {
  const node = await objects.find<Node>('nodes', '', name);
  if (node === undefined) throw refused(request, `node ${JSON.stringify(name)} not found`);
  return node;
}

const UNITS = [
  ['cpu', 1_000_000n],
  ['memory', 1_000_000_000n],
] as const;

function lackOf({ spec }: Pod, { status }: Node): readonly string[] {
  const wanted = amountsOfPod(spec, 'requests', { overhead: true });
  return UNITS.flatMap(([name, unit]) => {
    const requested = wanted.get(name)?.nanos ?? 0n;
    const allocatable = parseQuantity(String(status.allocatable?.[name] ?? '0'))?.nanos ?? 0n;
    const rounded = (nanos: bigint): bigint => (nanos + unit - 1n) / unit;
    if (requested <= allocatable) return [];
    return [`${name}, requested: ${rounded(requested)}, allocatable: ${rounded(allocatable)}`];
  });
}

const withCause = ({ code, reason, message, details }: ApiError, cause: string): ApiError =>
  new ApiError(code, reason, message, { ...details, causes: [{ reason: cause }] });
