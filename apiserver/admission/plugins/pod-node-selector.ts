import { ApiError, fieldInvalid } from '../../errors.ts';
import { ownOf } from '../../scheme/json.ts';
import { labelValue, qualifiedName } from '../../scheme/names.ts';
import { createdPod } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

type Labels = Readonly<Record<string, string>>;

const ANNOTATION = 'scheduler.alpha.kubernetes.io/node-selector';

/**
 * Keeps the Pods of a namespace on its nodes: those that its annotation or the configuration names. Source:
 * plugin/pkg/admission/podnodeselector.
 */
export function podNodeSelector({
  objects,
  settings,
}: Pick<AdmissionServices, 'objects' | 'settings'>): AdmissionPlugin {
  const configured = settings.plugins?.nodeSelectors ?? {};
  const usual = async ({ namespace, context }: AdmissionRequest): Promise<Labels> => {
    const found = await requireNamespace(objects, namespace, context);
    return labelsOf(found.metadata?.annotations?.[ANNOTATION] ?? configured['clusterDefaultNodeSelector']);
  };
  const check = (request: AdmissionRequest, own: Labels, wanted: Labels): void => {
    if (Object.entries(own).some(([label, value]) => (ownOf(wanted, label) ?? value) !== value))
      throw refused(request, 'pod node label selector conflicts with its namespace node label selector');
    const allowed = labelsOf(ownOf(configured, request.namespace));
    const isFree = Object.keys(allowed).length === 0;
    if (!isFree && Object.entries(own).some(([label, value]) => allowed[label] !== value))
      throw refused(request, 'pod node label selector labels conflict with its namespace whitelist');
  };
  return {
    name: 'PodNodeSelector',
    async mutate(request) {
      const spec = createdPod(request)?.spec;
      if (spec === undefined) return;
      const wanted = await usual(request);
      const merged = { ...wanted, ...spec.nodeSelector };
      check(request, merged, wanted);
      if (Object.keys(merged).length > 0) spec.nodeSelector = merged;
    },
    async validate(request) {
      const spec = createdPod(request)?.spec;
      if (spec !== undefined) check(request, spec.nodeSelector ?? {}, await usual(request));
    },
  };
}

/**
 * Parses `disk=ssd,zone=a` into labels. Errors: ApiError 500, because the client is not at fault. Source: apimachinery
 * ConvertSelectorToLabelsMap.
 */
function labelsOf(text = ''): Labels {
  if (text === '') return {};
  return Object.fromEntries(
    text.split(',').map((part) => {
      const [label = '', value = '', ...more] = part.split('=').map((word) => word.trim());
      if (!part.includes('=') || more.length > 0)
        throw new ApiError(500, '', `invalid selector: [${part.split('=').join(' ')}]`);
      for (const [problems, what] of [
        [qualifiedName(label), label],
        [labelValue(value), value],
      ] as const)
        if (problems.length > 0)
          throw new ApiError(500, '', `<nil>: ${fieldInvalid('', what, problems.join('; ')).message}`);
      return [label, value];
    }),
  );
}
