import { Cancellation } from '../base/cancel.ts';
import type { DeclaredOptions } from '../config/member/declared-options.ts';
import type { MemberOptions } from '../config/member/options.ts';
import { openArchive } from '../history/archive/open.ts';
import type { MemberConfig } from '../member/config.ts';
import type { MemberIo } from '../member/member-io.ts';
import { serveWhileWaiting } from '../rpc/waiting-server.ts';
import { type Run, superviseMember, withDeclaration } from './declared/supervisor.ts';
import type { OpenMember } from './member/open.ts';
import { type MemberEnvironment, openWithMetrics, prepareMember, serveMember } from './member/run.ts';
import { endingOf } from './process/ending.ts';
import type { Logger } from './process/log.ts';

/**
 * Runs a declared member on this machine, and answers its health checks while it waits. Resolves at once, so that the
 * caller can stop it. Errors: those of the data directory and the certificates.
 */
export async function runDeclaredMember(
  options: MemberOptions & { readonly declared: DeclaredOptions },
  logger: Logger,
  io: Partial<MemberIo> = {},
): Promise<Pick<OpenMember, 'ready' | 'ended' | 'close'>> {
  const { declared } = options;
  // The member archives to the place with which its cluster began.
  let { backup } = options;
  const config = withDeclaration({ config: options.config, readDeclaration: declared.read });
  const environment = await prepareMember({ ...options, config }, logger, io);
  const probes = new Probes(options, environment);
  await probes.start();
  let onReady = (): void => undefined;
  const ready = new Promise<void>((resolve) => {
    onReady = resolve;
  });
  const open = async (chosen: MemberConfig): Promise<Run> => {
    const own = { ...options, config: chosen, backup };
    const opened = await openWithMetrics(own, environment);
    let serving: Promise<Pick<OpenMember, 'close'>> = Promise.resolve(opened);
    return {
      ...opened,
      serve: async () => {
        probes.stop();
        serving = serveMember(own, environment, opened);
        await serving;
        void opened.ready.then(onReady);
      },
      close: async () => {
        await (await serving).close();
        if (!stopping.aborted) await probes.start();
      },
    };
  };
  const stopping = new Cancellation();
  const supervised = superviseMember({
    config: options.config,
    backup,
    readBackup: () => {
      if (declared.readBackup !== undefined) backup = declared.readBackup();
      return backup;
    },
    io: environment.io,
    host: { openArchive },
    logger,
    signal: stopping,
    readDeclaration: declared.read,
    rootPassword: declared.rootPassword,
    open,
    onWaiting: (reason) => {
      probes.reason = reason;
    },
  }).catch((error: unknown) => {
    const { code, message } = endingOf(error);
    return { code, reason: message };
  });
  return {
    ready,
    ended: supervised.then((ending) => ending ?? new Promise<never>(() => undefined)),
    close: async () => {
      stopping.abort();
      await supervised;
      probes.stop();
    },
  };
}

/** The health checks between two runs of the member. With metrics URLs, clients get a refused connection meanwhile. */
class Probes {
  reason = 'the member is starting';
  readonly #urls: readonly string[];
  readonly #tls: MemberEnvironment['clientTls'];
  #stop: (() => void) | undefined;

  constructor(options: MemberOptions, { clientTls }: MemberEnvironment) {
    const { listenMetricsUrls, listenHttpUrls, listenClientUrls } = options;
    this.#urls = [listenMetricsUrls, listenHttpUrls].find((urls) => urls.length > 0) ?? listenClientUrls;
    this.#tls = clientTls;
  }

  async start(): Promise<void> {
    this.#stop ??= await serveWhileWaiting({ urls: this.#urls, tls: this.#tls, reason: () => this.reason });
  }

  stop(): void {
    this.#stop?.();
    this.#stop = undefined;
  }
}
