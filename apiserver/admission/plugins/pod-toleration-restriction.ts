import type { Pod } from '../../api/core/pod.ts';
import { qosClassOf } from '../../api/core/pod-qos.ts';
import { type Toleration, toleration } from '../../api/core/pod-spec/scheduling.ts';
import { ApiError } from '../../errors.ts';
import { decodeTyped, TypeMismatch } from '../../scheme/decode-typed.ts';
import { parseJson, TextError } from '../../scheme/json-text.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';
import { covers, mergeTolerations } from './runtime-class.ts';

const PREFIX = 'scheduler.alpha.kubernetes.io';
const MEMORY_PRESSURE: Toleration = {
  key: 'node.kubernetes.io/memory-pressure',
  operator: 'Exists',
  effect: 'NoSchedule',
};

/**
 * Gives Pods the tolerations of their namespace, and holds them to those that it allows. Source:
 * plugin/pkg/admission/podtolerationrestriction.
 */
export function podTolerationRestriction({
  objects,
  settings,
}: Pick<AdmissionServices, 'objects' | 'settings'>): AdmissionPlugin {
  const { defaults = [], allowed = [] } = settings.plugins?.tolerations ?? {};
  const annotated = async (
    { namespace, context }: AdmissionRequest,
    name: string,
  ): Promise<readonly Toleration[] | undefined> => {
    const found = await requireNamespace(objects, namespace, context);
    const annotation = found.metadata?.annotations?.[`${PREFIX}/${name}`];
    return annotation === undefined ? undefined : tolerationsIn(annotation);
  };
  const check = async (request: AdmissionRequest, pod: Pod): Promise<void> => {
    const tolerations = pod.spec.tolerations ?? [];
    if (tolerations.length === 0) return;
    const own = await annotated(request, 'tolerationsWhitelist');
    const known = own ?? allowed;
    if (known.length === 0 || tolerations.every((one) => known.some((wide) => covers(wide, one)))) return;
    const where = own === undefined ? 'cluster' : 'namespace';
    const what = 'pod tolerations (possibly merged with namespace default tolerations)';
    // kube-apiserver has no Status for this rejection.
    throw new ApiError(500, '', `${what} conflict with its ${where} whitelist`);
  };
  return {
    name: 'PodTolerationRestriction',
    async mutate(request) {
      const pod = changeOf<Pod>(request, 'pods')?.object;
      if (pod === undefined) return;
      const { spec } = pod;
      const extra =
        request.operation === 'CREATE' ? [...((await annotated(request, 'defaultTolerations')) ?? defaults)] : [];
      if (qosClassOf(spec) !== 'BestEffort') extra.push(MEMORY_PRESSURE);
      if (extra.length > 0) spec.tolerations = mergeTolerations([...(spec.tolerations ?? []), ...extra]);
      await check(request, pod);
    },
    async validate(request) {
      const pod = changeOf<Pod>(request, 'pods')?.object;
      if (pod !== undefined) await check(request, pod);
    },
  };
}

/** Errors: ApiError 500, because the annotation is not the client's fault. */
function tolerationsIn(text: string): readonly Toleration[] {
  try {
    const value = text === '' ? null : parseJson(text).value;
    return decodeTyped(value ?? [], { type: 'array', items: toleration }, []) as Toleration[];
  } catch (error) {
    if (!(error instanceof TextError || error instanceof TypeMismatch)) throw error;
    throw new ApiError(500, '', error.message);
  }
}
