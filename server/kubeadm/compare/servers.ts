import { setTimeout as pause } from 'node:timers/promises';
import { formatAddress } from '../../../io/node/address.ts';
import type { Identity, Trust } from '../../../kube-client/access.ts';
import { type ApiRequest, KubeClient } from '../../../kube-client/client.ts';
import { ADOPT_LIMITS } from '../limits.ts';

/** The user of the comparison, as the kube-apiserver's audit log shows it. */
export const CHECKER = 'keelson:adoption-check';

/** Where a server listens, and how it is verified. */
export interface Address extends Trust {
  readonly host: string;
  readonly port: number;
}

/** A response. Without one, `status` is 0 and `body.reason` is the system's error code. */
export interface Answer<T = unknown> {
  readonly status: number;
  readonly body: Partial<T> & Failure;
}

interface Failure {
  readonly reason?: string;
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly field?: string }[] };
}

/** One user's connections to one of the two API servers. */
export class Server {
  readonly address: Address;
  readonly #client: KubeClient;

  constructor(address: Address, identity: Identity) {
    this.address = address;
    this.#client = new KubeClient(
      { ...address, urls: [`https://${formatAddress(address.host, address.port)}`] },
      identity,
    );
  }

  /** Sends a request, and repeats it a few times while the response is not definite. */
  async ask<T>(request: ApiRequest): Promise<Answer<T>> {
    const url = this.#client.urls.join() + request.path;
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#client.sendTo({ ...request, url, timeoutMs: ADOPT_LIMITS.askMs });
      const { status, body } = 'status' in outcome ? outcome : { status: 0, body: { reason: outcome.code } };
      const answer = { status, body: (body ?? {}) as Answer<T>['body'] };
      if (isDefinite(answer) || attempt === ADOPT_LIMITS.askAttempts) return answer;
      await pause(attempt * ADOPT_LIMITS.askPauseMs);
    }
  }

  /** Posts a review or a token request. As a dry run, it has no effect in a webhook either. */
  review<T>(path: string, spec?: object): Promise<Answer<T>> {
    return this.ask({ method: 'POST', path: `${path}?dryRun=All`, body: { spec } });
  }

  close(): void {
    this.#client.close();
  }
}

/** The kube-apiserver and Keelson's. */
export interface Pair<T = Server> {
  readonly real: T;
  readonly own: T;
}

/** Runs `work` for both sides at once. */
export async function onBoth<T, R>(pair: Pair<T>, work: (side: T) => Promise<R>): Promise<Pair<R>> {
  const [real, own] = await Promise.all([work(pair.real), work(pair.own)]);
  return { real, own };
}

/** Reports whether a response says something about the request, and not only about the state of the server. */
export const isDefinite = ({ status }: Answer): boolean => status > 0 && status !== 429 && status < 500;

export const isSuccess = ({ status }: Answer): boolean => status >= 200 && status < 300;

/** Describes a response by its code, fields and webhook or policy. Its message may quote values, so it is left out. */
export function describeAnswer(answer: Answer): string {
  const { reason, message = '', details } = answer.body;
  if (isSuccess(answer)) return String(answer.status);
  const [, kind, name] = /(webhook|AdmissionPolicy) ["']([\w.-]{1,253})["']/.exec(message) ?? [];
  const culprit = name && `${kind === 'webhook' ? kind : 'policy'} ${name}`;
  const names = [culprit, ...(details?.causes ?? []).map(({ field }) => field)].flatMap((name) => name || []);
  const text = [answer.status || 'no response', reason].filter(Boolean).join(' ');
  return names.length === 0 ? text : `${text} (${listSome(names)})`;
}

/** Joins the first few of some names. */
export function listSome(names: readonly string[]): string {
  const more = names.length - ADOPT_LIMITS.listedNames;
  return names.slice(0, ADOPT_LIMITS.listedNames).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Returns the items of `all` that `other` lacks. */
export const without = (all: readonly string[], other: readonly string[]): readonly string[] =>
  all.filter((item) => !other.includes(item));
