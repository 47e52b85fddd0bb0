import { StatusError } from '../../kube-client/status-error.ts';

/** The parts of an object's path in the Kubernetes API. */
export interface ObjectPath {
  /** The full path. */
  readonly path: string;
  /** The path of the object's collection. */
  readonly collection: string;
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  /** The decoded name. In the path it may be percent-encoded. */
  readonly name: string;
}

const WORD = '[A-Za-z0-9][A-Za-z0-9.:_-]*';
/** Matches a name encoded by encodeURIComponent. Roles may have names such as `system:node` or `read and write`. */
const NAME = "(?:[A-Za-z0-9.:_~!*'()-]|%[0-9A-F]{2})+";
const PATH = new RegExp(
  `^(?<collection>/(?:api/${WORD}|apis/(?<group>${WORD})/${WORD})(?:/namespaces/(?<namespace>${WORD}))?/(?<resource>${WORD}))/(?<name>${NAME})$`,
);

/** Parses a path sent by the browser. Errors: StatusError 400 unless it is the path of a single object. */
export function objectPath(text: unknown): ObjectPath {
  const found = typeof text === 'string' && text.length < 1_000 ? PATH.exec(text) : null;
  const { collection = '', group = '', resource = '', namespace = '', name: encoded = '' } = found?.groups ?? {};
  const name = decoded(encoded);
  if (typeof text !== 'string' || !isName(name)) throw new StatusError(400, 'this is not the path of an object');
  return { path: text, collection, group, resource, namespace, name };
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return '';
  }
}

/** Source: Kubernetes' rule for names that are a segment of a path. */
const isName = (name: string): boolean => name !== '' && name !== '.' && name !== '..' && !/[/%]/.test(name);
