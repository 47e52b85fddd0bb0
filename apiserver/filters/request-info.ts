import type { RequestInfo } from '../request.ts';
import { parseFieldSelector, requiredValue } from '../selectors/field-selector.ts';

const VERBS: ReadonlyMap<string, string> = new Map([
  ['POST', 'create'],
  ['GET', 'get'],
  ['HEAD', 'get'],
  ['PUT', 'update'],
  ['PATCH', 'patch'],
  ['DELETE', 'delete'],
]);

/** Subresources of a Namespace; any other segment below a Namespace names a resource in it. */
const NAMESPACE_SUBRESOURCES: ReadonlySet<string> = new Set(['status', 'finalize']);
/** Leading segments that name the verb (deprecated forms). */
const VERB_PREFIXES: ReadonlySet<string> = new Set(['proxy', 'watch']);

/** The attributes of a request, and the facts about its path that they do not contain. */
export interface ParsedRequest {
  readonly info: RequestInfo;
  /** The verb comes from a leading `/watch/` or `/proxy/`, not from the method. */
  readonly hasVerbPrefix: boolean;
  /** The resource follows `/namespaces/NAME/`. False for a Namespace itself. */
  readonly isBelowNamespace: boolean;
}

/**
 * Reads the verb, resource and names from the method, the decoded path and the query, whether or not such a resource
 * exists. Source: apiserver endpoints/request/requestinfo.go.
 */
export function parseRequest(method: string, path: string, query: URLSearchParams): ParsedRequest {
  const segments = segmentsOf(path);
  const [prefix = ''] = segments;
  const isApi = prefix === 'api' || prefix === 'apis';
  const info: RequestInfo = {
    isResourceRequest: false,
    path,
    verb: method.toLowerCase(),
    apiPrefix: isApi ? prefix : '',
    group: '',
    version: '',
    namespace: '',
    resource: '',
    subresource: '',
    name: '',
    parts: [],
    fieldSelector: '',
    labelSelector: '',
  };
  const versionAt = prefix === 'apis' ? 2 : 1;
  // /api/v1 and /apis/GROUP/VERSION themselves are discovery documents.
  if (!isApi || segments.length < versionAt + 2) return { info, hasVerbPrefix: false, isBelowNamespace: false };
  let parts = segments.slice(versionAt + 1);
  const [first = ''] = parts;
  const hasVerbPrefix = VERB_PREFIXES.has(first) && parts.length > 1;
  if (hasVerbPrefix) parts = parts.slice(1);
  const namespace = parts[0] === 'namespaces' ? (parts[1] ?? '') : '';
  const isBelowNamespace = parts[0] === 'namespaces' && parts.length > 2 && !NAMESPACE_SUBRESOURCES.has(parts[2] ?? '');
  if (isBelowNamespace) parts = parts.slice(2);
  const verb = hasVerbPrefix ? first : (VERBS.get(method) ?? '');
  const [resource = '', name = '', subresource = ''] = parts;
  const named: RequestInfo = {
    ...info,
    isResourceRequest: true,
    verb,
    group: prefix === 'apis' ? (segments[1] ?? '') : '',
    version: segments[versionAt] ?? '',
    namespace,
    resource,
    name,
    // Below /proxy/, the segments after the name are the proxied path.
    subresource: verb === 'proxy' ? '' : subresource,
    parts,
  };
  return { info: name === '' ? forCollection(named, query) : named, hasVerbPrefix, isBelowNamespace };
}

function segmentsOf(path: string): readonly string[] {
  let start = 0;
  let end = path.length;
  while (path[start] === '/') start++;
  while (end > start && path[end - 1] === '/') end--;
  return start === end ? [] : path.slice(start, end).split('/');
}

function forCollection(info: RequestInfo, query: URLSearchParams): RequestInfo {
  if (info.verb !== 'get' && info.verb !== 'delete') return info;
  const fieldSelector = query.get('fieldSelector') ?? '';
  const labelSelector = query.get('labelSelector') ?? '';
  // A rule with resourceNames never allows deletecollection, whatever the selector is.
  if (info.verb === 'delete') return { ...info, verb: 'deletecollection', fieldSelector, labelSelector };
  const verb = isTrue(query.get('watch')) ? 'watch' : 'list';
  // A list or watch that selects one name is authorized for that name.
  return { ...info, verb, name: nameIn(fieldSelector), fieldSelector, labelSelector };
}

const isTrue = (text: string | null): boolean => text !== null && text.toLowerCase() !== 'false' && text !== '0';

function nameIn(fieldSelector: string): string {
  try {
    const name = requiredValue(parseFieldSelector(fieldSelector), 'metadata.name') ?? '';
    return name.includes('/') || name.includes('%') || name === '.' || name === '..' ? '' : name;
  } catch {
    // The handler rejects a selector that cannot be parsed.
    return '';
  }
}
