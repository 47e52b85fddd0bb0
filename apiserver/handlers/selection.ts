import { ownText } from '../../base/own-text.ts';
import { labelAttribute, NAME, NAMESPACE } from '../cache/attributes.ts';
import type { Place } from '../cache/store-source.ts';
import type { CachedObject, Detail, Term } from '../cache/types.ts';
import { badRequest } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { attributeOf } from '../registry/field-attribute.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { matchesFields, parseFieldSelector, requiredValue } from '../selectors/field-selector.ts';
import { labelRequirements, parseLabelSelector } from '../selectors/label-selector.ts';

/** The objects that a list or watch selects. */
export interface Selection {
  /** The requested version. The fields that a selector sees may differ between versions. */
  readonly apiVersion: string;
  /** The namespace, or empty for all namespaces. */
  readonly namespace: string;
  /** The one name that can match, when the field selector demands one. */
  readonly name: string | undefined;
  /** The one object that can match, when its key is known. */
  readonly one: Place | undefined;
  /** What a cache must have of each object to match it. */
  readonly detail: Detail;
  /** Whether there are no selectors, so that the whole namespace matches. */
  readonly everything: boolean;
  /** The selectors as the client wrote them, for messages. */
  readonly label: string;
  readonly field: string;
  /** Values that every matching object has, apart from `namespace`; fields come before labels. */
  readonly terms: readonly Term[];
  /** The canonical form of the shard selector, if there is one. */
  readonly shard?: string;
  matches(object: CachedObject): boolean;
}

/** Errors: ApiError 400 for selectors that cannot be parsed or name a field that is not offered. */
export function select(
  definition: ResourceDefinition,
  namespace: string,
  options: { readonly labelSelector: string; readonly fieldSelector: string },
): Selection {
  const labels = parseLabelSelector(options.labelSelector);
  const fields = parseFieldSelector(options.fieldSelector);
  for (const { field } of fields) checkField(definition, field);
  const everything = labels.everything && fields.length === 0;
  const name = requiredValue(fields, 'metadata.name');
  const attributes = new Map(
    [...new Set(fields.map(({ field }) => field))].map((one) => [one, attributeOf(definition, ownText(one))]),
  );
  const fieldTerms = [...attributes].flatMap(([field, attribute]) => {
    const value = requiredValue(fields, field);
    return value === undefined ? [] : [{ attribute, value }];
  });
  const ofMeta = fields.filter(({ field }) => META_FIELDS.has(field));
  const ofObject = fields.filter(({ field }) => !META_FIELDS.has(field));
  const one = name && (namespace !== '' || definition.scope === 'Cluster') ? { namespace, name } : undefined;
  return {
    apiVersion: apiVersionOf(definition),
    namespace,
    name: name === '' ? undefined : name,
    one,
    detail: one !== undefined && labels.everything && ofObject.length === 0 ? 'keys' : 'summaries',
    everything,
    label: options.labelSelector,
    field: options.fieldSelector,
    terms: [...fieldTerms, ...labelTerms(options.labelSelector)],
    matches(object) {
      if (namespace !== '' && object.namespace !== namespace) return false;
      if (everything) return true;
      // Check the cheap selectors first. Only fields outside metadata need the object's bytes.
      return (
        matchesFields(ofMeta, (field) => (field === 'metadata.name' ? object.name : object.namespace)) &&
        (labels.everything || labels.matches(object.labels)) &&
        (ofObject.length === 0 || matchesFields(ofObject, (field) => attributes.get(field)?.of(object) ?? ''))
      );
    },
  };
}

/** Returns the term that probably rules out the most events for a watcher, if it has any. */
export function narrowestTerm({ name, namespace, terms }: Selection): Term | undefined {
  if (name !== undefined) return { attribute: NAME, value: name };
  return namespace === '' ? terms[0] : { attribute: NAMESPACE, value: namespace };
}

const META_FIELDS = new Set(['metadata.name', 'metadata.namespace']);

function checkField(definition: ResourceDefinition, field: string): void {
  if (field === 'metadata.name') return;
  if (field === 'metadata.namespace' && definition.rejectsNamespaceSelector !== true) return;
  if (Object.hasOwn(definition.fieldSelectors, field)) return;
  if (definition.unknownFieldSelector !== undefined) throw badRequest(definition.unknownFieldSelector(field));
  const own = Object.keys(definition.fieldSelectors).length > 0 || !definition.builtIn;
  throw badRequest(
    own
      ? `field label not supported: ${field}`
      : `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
  );
}

/** Returns the first few terms of a label selector that require one value. */
const labelTerms = (selector: string): readonly Term[] =>
  labelRequirements(selector)
    .filter(({ operator, values }) => operator === 'in' && values.length === 1)
    .slice(0, MAX_LABEL_TERMS)
    .map(({ key, values: [value = ''] }) => ({ attribute: labelAttribute(key), value }));

const MAX_LABEL_TERMS = 8;
