import { type ClientHttp2Session, connect } from 'node:http2';
import { readKubeconfig } from '../../cli/flags/kubeconfig.ts';
import { eventually } from '../kit/wait.ts';

export interface Answer {
  /** 0 if the stream ended without a response. */
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly body: { readonly metadata?: Metadata; readonly items?: readonly { readonly metadata: Metadata }[] };
}

interface Metadata {
  readonly name: string;
  readonly resourceVersion: string;
}

export interface Watch {
  /** `TYPE name`, or `ERROR code`; the last one is `ended` or `reset`. */
  readonly events: readonly string[];
  until(event: string): Promise<readonly string[]>;
}

export const WAIT = { timeoutMs: 90_000, everyMs: 5 };

/** A client of the ConfigMaps of one namespace, or of the collection at `path`, on one HTTP/2 connection. */
export class User {
  readonly session: ClientHttp2Session;
  readonly path: string;

  constructor(
    kubeconfig: string,
    { namespace = 'default', url, path }: { namespace?: string; url?: string | undefined; path?: string } = {},
  ) {
    const { apiServers, identity } = readKubeconfig({ kubeconfig });
    this.session = connect(url ?? apiServers.urls[0] ?? '', {
      ca: apiServers.ca ?? '',
      cert: identity.cert,
      key: identity.key,
    });
    this.session.on('error', () => undefined);
    this.path = path ?? `/api/v1/namespaces/${namespace}/configmaps`;
  }

  create(name: string, query = ''): Promise<Answer> {
    return this.send('POST', query, { metadata: { name } });
  }

  async names(query = ''): Promise<readonly string[]> {
    const { items = [] } = (await this.send('GET', query)).body;
    return items.map(({ metadata }) => metadata.name).filter((name) => name !== 'kube-root-ca.crt');
  }

  send(method: string, suffix: string, body?: object): Promise<Answer> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const head = { ':method': method, ':path': this.path + suffix, 'content-type': type };
    const stream = this.session.request(head, { endStream: body === undefined });
    if (body !== undefined) stream.end(JSON.stringify(body));
    let [status, text] = [0, ''];
    let retryAfter: string | undefined;
    stream.on('response', (headers) => {
      status = headers[':status'] ?? 0;
      retryAfter = headers['retry-after'];
    });
    stream.on('data', (chunk) => {
      text += chunk;
    });
    stream.on('error', () => undefined);
    return new Promise((resolve) =>
      stream.on('close', () => resolve({ status, retryAfter, body: JSON.parse(text || '{}') })),
    );
  }

  /** Resolves when the watch has started. */
  watch(query: string): Promise<Watch> {
    const selector = 'fieldSelector=metadata.name!%3Dkube-root-ca.crt';
    const stream = this.session.request({ ':path': `${this.path}?watch=1&${selector}&${query}` });
    const events: string[] = [];
    let rest = '';
    stream.on('data', (chunk) => {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const { type, object } of lines.map((line) => JSON.parse(line)))
        events.push(`${type} ${object.metadata.name ?? object.code ?? ''}`.trim());
    });
    stream.on('error', () => undefined);
    stream.on('close', () => events.push(stream.rstCode === 0 ? 'ended' : 'reset'));
    const watch = {
      events,
      until: (event: string) => eventually(event, () => (events.includes(event) ? events : undefined), WAIT),
    };
    return new Promise((resolve) => {
      for (const name of ['response', 'close']) stream.on(name, () => resolve(watch));
    });
  }
}
