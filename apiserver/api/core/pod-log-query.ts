import { badRequest, type FieldError, fieldForbidden, fieldInvalid, invalid } from '../../errors.ts';

/**
 * The query to the kubelet for the requested lines. Errors: ApiError 400, 422. Source: Kubernetes
 * ValidatePodLogOptions.
 */
export function logQuery(query: URLSearchParams, name: string): URLSearchParams {
  const [sinceSeconds, tailLines, limitBytes] = ['sinceSeconds', 'tailLines', 'limitBytes'].map((one) =>
    countOf(query, one),
  );
  const sinceTime = query.get('sinceTime') ?? '';
  const errors: FieldError[] = [];
  if (tailLines !== undefined && tailLines < 0)
    errors.push(fieldInvalid('tailLines', tailLines, 'must be greater than or equal to 0'));
  if (limitBytes !== undefined && limitBytes < 1)
    errors.push(fieldInvalid('limitBytes', limitBytes, 'must be greater than 0'));
  if (sinceSeconds !== undefined && sinceTime !== '')
    errors.push(fieldForbidden('', 'at most one of `sinceTime` or `sinceSeconds` may be specified'));
  else if (sinceSeconds !== undefined && sinceSeconds < 1)
    errors.push(fieldInvalid('sinceSeconds', sinceSeconds, 'must be greater than 0'));
  // kube-apiserver accepts it only with a feature gate that is off by default.
  if (query.has('stream')) errors.push(fieldForbidden('stream', 'may not be specified'));
  if (errors.length > 0) throw invalid({ group: '', kind: 'PodLogOptions' }, name, errors);
  const passed = new URLSearchParams();
  for (const flag of ['follow', 'previous', 'timestamps']) if (isTrue(query, flag)) passed.append(flag, 'true');
  const values = { sinceSeconds, sinceTime: sinceTime === '' ? undefined : sinceTime, tailLines, limitBytes };
  for (const [option, value] of Object.entries(values)) if (value !== undefined) passed.append(option, String(value));
  return passed;
}

/** A parameter without a value is true. Source: apimachinery conversion/queryparams. */
export const isTrue = (query: URLSearchParams, name: string): boolean => {
  const text = query.get(name);
  return text !== null && text.toLowerCase() !== 'false' && text !== '0';
};

function countOf(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null || text === '') return undefined;
  if (!/^[+-]?\d+$/.test(text)) throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`);
  return Number(text);
}
