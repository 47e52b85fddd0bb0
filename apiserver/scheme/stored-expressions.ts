import { isArray, isObject, type Json, type KubeObject } from './json.ts';

/** A CEL expression in a built-in object. */
export interface Expression {
  readonly field: string;
  readonly source: string;
}

const FIELDS = new Set(['expression', 'messageExpression', 'valueExpression', 'rule']);
/** These hold a user's own data, whose fields may have any name. */
const FREE_FORM = new Set(['labels', 'annotations', 'matchLabels', 'parameters']);

/** Returns the expressions of a CRD, an admission policy, a webhook configuration or an object with device selectors. */
export function expressionsIn(object: KubeObject): readonly Expression[] {
  const found: Expression[] = [];
  const visit = (value: Json | undefined, path: string): void => {
    if (isArray(value)) for (const [i, item] of value.entries()) visit(item, `${path}[${i}]`);
    if (!isObject(value)) return;
    for (const [name, inner] of Object.entries(value)) {
      const field = `${path}.${name}`;
      if (typeof inner === 'string' && FIELDS.has(name)) found.push({ field, source: inner });
      // In a CRD, these names are those of properties.
      else if (!FREE_FORM.has(name) || object.kind === 'CustomResourceDefinition') visit(inner, field);
    }
  };
  for (const part of ['spec', 'webhooks']) visit(object[part], part);
  return found;
}

/** Expressions are validated many calls away from the update, so the running step of a validation sets this. */
let storedSources: (() => ReadonlySet<string>) | undefined;

/** Reports whether the object whose update is being validated already has this expression. */
export const isStoredExpression = (source: string): boolean => storedSources?.().has(source.trim()) ?? false;

/** Returns a function that runs a synchronous step of validating an update of `old`. */
export function updating(old: KubeObject): <Result>(step: () => Result) => Result {
  let sources: ReadonlySet<string> | undefined;
  const read = () => (sources ??= new Set(expressionsIn(old).map(({ source }) => source.trim())));
  return (step) => {
    storedSources = read;
    try {
      return step();
    } finally {
      storedSources = undefined;
    }
  };
}
