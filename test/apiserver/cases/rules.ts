import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import { poll } from '../../kit/wait.ts';
import type { Answer, Send } from '../kit/server.ts';
import type { RuleCases } from './case.ts';
import { type Outcome, refusalOf } from './outcome.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const GROUP = 'case-rules.io';
/** Rules that one CRD has. Fewer would cost more CRDs, more could cost together more than a CRD may. */
const TOGETHER = 40;

/**
 * Lets a server judge expressions as rules of a CRD: first each in a schema of its own, then on the value, where the
 * rejection reports the expression's result.
 */
export async function runRules(cases: RuleCases, send: Send): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const accepted: string[] = [];
  for (const expression of cases.expressions) {
    const answer = await send('POST', `${CRDS}?dryRun=All`, definition(cases, [expression], 0));
    if (answer.code >= 400) outcomes.set(expression, shortened(answer));
    else if (cases.times === undefined) accepted.push(expression);
    else outcomes.set(expression, { code: answer.code });
  }
  for (let at = 0; at < accepted.length; at += TOGETHER) {
    const part = accepted.slice(at, at + TOGETHER);
    for (const [expression, outcome] of await evaluated(cases, part, at / TOGETHER, send))
      outcomes.set(expression, outcome);
  }
  return new Map(cases.expressions.map((expression) => [expression, outcomes.get(expression) ?? { code: 0 }]));
}

async function evaluated(
  cases: RuleCases,
  expressions: readonly string[],
  part: number,
  send: Send,
): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const crd = definition(cases, expressions, part);
  const { name } = crd['metadata'] as { readonly name: string };
  // The previous table's definition of this name may still be being deleted.
  await poll(async () => (await send('GET', `${CRDS}/${name}`)).code === 404, { timeoutMs: 30_000, everyMs: 20 });
  const created = await send('POST', CRDS, crd);
  if (created.code !== 201) return new Map(expressions.map((expression) => [expression, refusalOf(created)]));
  const path = `/apis/${GROUP}/v1/${name.split('.')[0]}`;
  try {
    await poll(async () => (await send('GET', `${path}?limit=1`)).code === 200, { timeoutMs: 30_000, everyMs: 50 });
    for (const [i, expression] of expressions.entries()) {
      const object = {
        apiVersion: `${GROUP}/v1`,
        kind: `Rule${part}`,
        metadata: { name: 'x' },
        [`e${i}`]: cases.value,
      };
      const answer = await send('POST', `${path}?dryRun=All`, object);
      outcomes.set(expression, answer.code < 400 ? { code: answer.code } : shortened(answer));
    }
  } finally {
    await send('DELETE', `${CRDS}/${name}`);
  }
  return outcomes;
}

/** Without the parts that every rejection has: the path, the rule itself, and the advice. */
function shortened(answer: Answer): Outcome {
  const { code, causes = [] } = refusalOf(answer);
  const texts = causes.map((cause) =>
    cause
      .replace(
        /^.*x-kubernetes-validations\[0\]\.(\w+): \w+: (Invalid value: \{"Rule".*?"OptionalOldSelf":null\}: )?/s,
        '$1: ',
      )
      .replace(/^e\d+: FieldValueInvalid: Invalid value: /, '')
      .replace(/ \(try simplifying.*\)$/, '')
      // What a parser finds after its first mistake is its own.
      .replace(/(Syntax error.*?)\nERROR: .*$/s, '$1'),
  );
  // Costs beyond a double's precision have no order.
  return { code, causes: [...new Set(texts)].sort() };
}

/** A property for each expression; its rule never holds, so that the message is shown. */
function definition({ schema, times }: RuleCases, expressions: readonly string[], part: number): JsonObject {
  const properties: Record<string, Json> = {};
  for (const [i, expression] of expressions.entries()) {
    const rule = {
      rule: `dyn(${expression}) == null`,
      message: 'failed',
      messageExpression: `'%s'.format([dyn(${expression})])`,
    };
    const ruled = { ...schema, 'x-kubernetes-validations': [rule] };
    properties[`e${i}`] = times === undefined ? ruled : inLists(ruled, times);
  }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `rule${part}s.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Cluster',
      names: { plural: `rule${part}s`, kind: `Rule${part}` },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', properties } } },
      ],
    },
  };
}

const inLists = (items: JsonObject, times: number): JsonObject => ({
  type: 'array',
  maxItems: times,
  items: { type: 'array', maxItems: times, items },
});
