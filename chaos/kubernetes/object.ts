/** The fields of an API object that the workloads use. */
export interface KubeObject {
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  /** The resourceVersion, or 0 if the object has none. */
  readonly resourceVersion: number;
  readonly annotations: Readonly<Record<string, string>>;
  readonly data: Readonly<Record<string, string>>;
  readonly spec: Readonly<Record<string, unknown>>;
}

/** One page of a list. */
export interface KubePage {
  readonly resourceVersion: number;
  /** The continue token. Empty on the last page. */
  readonly continue: string;
  readonly items: readonly KubeObject[];
}

/** The fields of a Status. */
export interface KubeStatus {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
}

export type Fields = Readonly<Record<string, unknown>>;

/** Parses a JSON object. Returns undefined for any other text. */
export function parseFields(text: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isFields(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Returns undefined if the value has no metadata and so is not an API object. */
export function objectOf(value: unknown): KubeObject | undefined {
  if (!isFields(value) || !isFields(value['metadata'])) return undefined;
  const metadata = value['metadata'];
  return {
    kind: textOf(value['kind']),
    name: textOf(metadata['name']),
    uid: textOf(metadata['uid']),
    resourceVersion: versionOf(metadata['resourceVersion']),
    annotations: textsOf(metadata['annotations']),
    data: textsOf(value['data']),
    spec: isFields(value['spec']) ? value['spec'] : {},
  };
}

/** Returns undefined if the value is not a list. */
export function pageOf(value: unknown): KubePage | undefined {
  if (!isFields(value) || !isFields(value['metadata']) || !Array.isArray(value['items'])) return undefined;
  const items = value['items'].map(objectOf);
  if (!items.every((item) => item !== undefined)) return undefined;
  const { metadata } = value;
  return {
    resourceVersion: versionOf(metadata['resourceVersion']),
    continue: textOf(metadata['continue']),
    items,
  };
}

/** Reads the Status of an error response; `code` is the HTTP status, for a body without a Status. */
export function statusOf(value: unknown, code: number): KubeStatus {
  const fields = isFields(value) ? value : {};
  return {
    code: typeof fields['code'] === 'number' ? fields['code'] : code,
    reason: textOf(fields['reason']),
    message: textOf(fields['message']),
  };
}

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

function versionOf(value: unknown): number {
  const number = Number(textOf(value));
  return Number.isSafeInteger(number) ? number : 0;
}

function textsOf(value: unknown): Readonly<Record<string, string>> {
  if (!isFields(value)) return {};
  return Object.fromEntries(
    Object.entries(value).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}
