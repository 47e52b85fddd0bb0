import type { Service } from '../../apiserver/api/core/service.ts';

/** Returns a note for each address or port that a restored Service does not get back. */
export function addressChanges({ spec: old }: Service, { spec }: Service): readonly string[] {
  const pairs = [
    ['cluster IP', old.clusterIPs?.join(', '), spec.clusterIPs?.join(', ')],
    ['health check port', old.healthCheckNodePort, spec.healthCheckNodePort],
    ...(old.ports ?? []).map(({ nodePort }, i) => ['node port', nodePort, spec.ports?.[i]?.nodePort] as const),
  ] as const;
  return pairs
    .filter(([, was, is]) => was !== undefined && was !== is)
    .map(([what, was, is]) => `${what} ${was} is not available${is === undefined ? '' : `, so it has ${is}`}`);
}
