import { VERSION } from '../../base/version.ts';
import type { Clock } from '../../io/interfaces.ts';
import { ApiError } from '../errors.ts';
import type { Endpoint } from '../filters/exchange.ts';
import { parseAccept } from '../handlers/negotiation.ts';
import { bytesReply, type Reply, textReply } from '../handlers/reply.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from '../scheme/features.ts';
import type { JsonObject } from '../scheme/json.ts';
import { writeYaml } from '../scheme/yaml-write.ts';

/** What /flagz and /statusz show. */
export interface ZPageParts {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly features?: Features | undefined;
  /** The server's settings by the names of their flags, without secrets. */
  readonly flags?: Readonly<Record<string, string>>;
  /** The document at /version. */
  readonly version: JsonObject;
}

interface Page {
  readonly kind: 'Flagz' | 'Statusz';
  readonly fields: JsonObject;
  readonly lines: readonly string[];
}

const GROUP = 'config.k8s.io';
const GATE_OF = { '/flagz': 'ComponentFlagz', '/statusz': 'ComponentStatusz' } as const;

/** Returns the paths of the pages that a server has. */
export const zPagePaths = (features = BASELINE_FEATURES): readonly string[] =>
  Object.entries(GATE_OF).flatMap(([path, gate]) => (isAvailable(features, { gate }) ? [path] : []));

/** Serves /flagz and /statusz. Errors: ApiError 406. Source: apiserver server/flagz, server/statusz. */
export function zPages({ clock, features = BASELINE_FEATURES, flags = {}, version }: ZPageParts): Endpoint {
  const paths = zPagePaths(features);
  const startMs = clock.wallMs();
  const flagz = (): Page => ({
    kind: 'Flagz',
    fields: { flags },
    lines: Object.entries(flags)
      .map(([name, value]) => `${name}=${value}`)
      .sort(),
  });
  const statusz = (): Page => {
    const fields = {
      startTime: new Date(startMs).toISOString().replace(/\.\d+/, ''),
      uptimeSeconds: Math.max(0, Math.floor((clock.wallMs() - startMs) / 1000)),
      goVersion: '',
      binaryVersion: String(version['gitVersion']).slice(1),
      emulationVersion: features.release,
      paths: [...paths, '/healthz', '/livez', '/metrics', '/readyz', '/version'].sort(),
    };
    const lines = [
      ...[`Started: ${fields.startTime}`, `Up: ${fields.uptimeSeconds} sec`, `Keelson version: ${VERSION}`],
      ...[`Binary version: ${fields.binaryVersion}`, `Emulation version: ${fields.emulationVersion}`],
      `Paths: ${fields.paths.join(' ')}`,
    ];
    return { kind: 'Statusz', fields, lines };
  };
  return async ({ info: { path }, request }) =>
    paths.includes(path) ? replyOf(path === '/flagz' ? flagz() : statusz(), request.headers.accept) : undefined;
}

/** A client gets text unless it names the kind, group and version of the structured form. */
function replyOf({ kind, fields, lines }: Page, accept: string | undefined): Reply {
  for (const { type, parameters } of parseAccept(accept?.trim() || 'text/plain')) {
    const { as, g: group, v: version } = parameters;
    if (as === undefined && ['text/plain', 'text/*', '*/*'].includes(type))
      return textReply(
        200,
        `kube-apiserver ${kind.toLowerCase()}\nThe format of this text may change.\n\n${lines.join('\n')}\n`,
      );
    if (as !== kind || group !== GROUP || (version !== 'v1beta1' && version !== 'v1alpha1')) continue;
    const object = { kind, apiVersion: `${GROUP}/${version}`, metadata: { name: 'kube-apiserver' }, ...fields };
    if (type === 'application/json') return bytesReply(200, type, JSON.stringify(object));
    if (type === 'application/yaml') return bytesReply(200, type, writeYaml(object) ?? '');
  }
  const types = ['json', 'yaml'].map((format) => `application/${format};g=${GROUP};v=v1beta1;as=${kind}`);
  throw new ApiError(
    406,
    'NotAcceptable',
    `only the following media types are accepted: text/plain, ${types.join(', ')}`,
  );
}
