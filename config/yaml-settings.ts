import type { Document, Node, Pair, Scalar } from 'yaml';
import { yaml } from '../apiserver/scheme/yaml-library.ts';

/** One setting of a YAML file, by the path of its keys. */
export interface YamlSetting {
  /** A key, or a section and a key. Lowercase, because Go matches keys case-insensitively. */
  readonly path: readonly string[];
  /** Undefined if the key has no value or is null. */
  readonly value: YamlValue | undefined;
  readonly line: number;
}

/** A scalar (its source text and its YAML 1.1 value), a list of scalars, or an unexpected mapping. */
export type YamlValue =
  | { readonly type: 'scalar'; readonly source: string; readonly value: unknown }
  | { readonly type: 'list'; readonly items: readonly string[] }
  | { readonly type: 'map' };

/** Thrown for text that is not a mapping of settings. `message` is a phrase that follows the line number. */
export class YamlFault extends Error {
  override readonly name = 'YamlFault';
  readonly line: number;
  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/**
 * Returns the settings of a YAML 1.1 text in file order, as sigs.k8s.io/yaml reads them: first document only, merge
 * keys resolved. Repeated keys are all returned. `sections` names the keys that contain nested settings. Errors:
 * YamlFault.
 */
export function yamlSettings(
  text: string,
  sections: readonly string[],
): { readonly settings: readonly YamlSetting[]; readonly documents: number } {
  const { parseAllDocuments } = yaml();
  const lineAt = (node: Node | null | undefined): number => text.slice(0, node?.range?.[0] ?? 0).split('\n').length;
  const documents = parseAllDocuments(text, { version: '1.1', merge: true, uniqueKeys: false });
  if ('empty' in documents) return { settings: [], documents: 0 };
  const [first] = documents;
  const [error] = first?.errors ?? [];
  if (error !== undefined)
    throw new YamlFault(
      text.slice(0, error.pos[0]).split('\n').length,
      `is not YAML: ${error.message.split(/ at line \d/)[0]}`,
    );
  const settings = pairsIn(first?.contents ?? null, first, lineAt).flatMap(([name, value, line]): YamlSetting[] =>
    sections.includes(name)
      ? pairsIn(value, first, lineAt, name).map(([part, inner, at]) => ({
          path: [name, part],
          value: readValue(inner, first),
          line: at,
        }))
      : [{ path: [name], value: readValue(value, first), line }],
  );
  return { settings, documents: documents.length };
}

type PlacedPair = readonly [name: string, value: Node | null, line: number];

function pairsIn(
  node: Node | null,
  document: Document | undefined,
  lineAt: (node: Node | null | undefined) => number,
  section?: string,
): readonly PlacedPair[] {
  const { isMap } = yaml();
  const map = resolved(node, document);
  if (map === null) return [];
  if (!isMap(map))
    throw new YamlFault(
      lineAt(node),
      `must hold settings by name${section === undefined ? '' : ` under "${section}"`}`,
    );
  return (map.items as readonly Pair<Scalar, Node | null>[]).flatMap(({ key, value }): readonly PlacedPair[] => {
    if (key.source === '<<') return pairsIn(value, document, lineAt, section);
    return [[(key.source ?? String(key.value)).toLowerCase(), value, lineAt(key)]];
  });
}

function readValue(node: Node | null, document: Document | undefined): YamlValue | undefined {
  const { isMap, isScalar, isSeq } = yaml();
  const value = resolved(node, document);
  if (value === null) return undefined;
  if (isMap(value)) return { type: 'map' };
  if (isSeq(value)) {
    const items = value.items.map((item) => resolved(item as Node, document));
    return { type: 'list', items: items.flatMap((item) => (isScalar(item) ? [sourceOf(item)] : [])) };
  }
  return isScalar(value) ? { type: 'scalar', source: sourceOf(value), value: value.value } : undefined;
}

/** Resolves an alias to its node. Returns null for a YAML null. */
function resolved(node: Node | null | undefined, document: Document | undefined): Node | null {
  const { isAlias, isScalar } = yaml();
  const target = isAlias(node) && document !== undefined ? node.resolve(document) : node;
  return target === undefined || target === null || (isScalar(target) && target.value === null)
    ? null
    : (target as Node);
}

const sourceOf = (scalar: Scalar): string => scalar.source ?? String(scalar.value);
