import { chown, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { freePorts } from '../../../io/node/free-ports.ts';
import { clientAt } from '../../kit/cluster.ts';
import { output, type Running, type RunResult, run, start } from '../../kit/process.ts';
import { python, TRIPLET } from '../../kit/python.ts';

/** PostgreSQL refuses to run as root, so root runs it as the user nobody. */
const NOBODY = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
const PASSWORD = 'of-the-test';

/** Patroni's timing settings, in seconds; `ttl` is the minimum that it accepts. */
export const TIMING = { ttl: 20, loop_wait: 2, retry_timeout: 5 };

/** One member in the response to `GET /cluster`. */
export interface PatroniMember {
  readonly name: string;
  readonly role: string;
  readonly state: string;
  readonly timeline?: number;
}

/** Copies Python and PostgreSQL into the nodes' parent folder, because the user nobody may not read the checkout. */
export async function copyPrograms(parent: string): Promise<void> {
  await output(run('cp', ['-a', clientAt('python'), clientAt('postgres'), parent]));
  await output(run('chmod', ['-R', 'a+rX', parent]));
}

/** A Patroni and its PostgreSQL, both from Debian, with their cluster state in the store. */
export class PatroniNode {
  readonly name: string;
  readonly #folder: string;
  readonly #ports: { readonly rest: number; readonly sql: number };
  #process: Running | undefined;

  private constructor(name: string, folder: string, ports: { readonly rest: number; readonly sql: number }) {
    this.name = name;
    this.#folder = folder;
    this.#ports = ports;
  }

  static async create(parent: string, name: string, etcdHosts: readonly string[]): Promise<PatroniNode> {
    const [rest = 0, sql = 0] = await freePorts(2);
    const folder = join(parent, name);
    await mkdir(folder, { recursive: true });
    if (NOBODY !== undefined) await chown(folder, NOBODY.uid, NOBODY.gid);
    const node = new PatroniNode(name, folder, { rest, sql });
    // Patroni reads YAML, and JSON is valid YAML.
    await writeFile(join(folder, 'patroni.yml'), JSON.stringify(node.#configuration(etcdHosts)));
    return node;
  }

  start(): void {
    const { command, env } = environment(dirname(this.#folder));
    this.#process = start(
      command,
      [join(this.#folder, '../python/usr/bin/patroni'), join(this.#folder, 'patroni.yml')],
      {
        env,
        cwd: this.#folder,
        ...(NOBODY === undefined ? {} : { as: NOBODY }),
      },
    );
  }

  /** Reports whether the node has the role: `/primary` and `/replica` return 200 or 503. */
  async is(role: 'primary' | 'replica'): Promise<boolean> {
    return (await this.#ask(`/${role}`))?.status === 200;
  }

  /** Returns the cluster as this node sees it, or undefined while the node does not respond. */
  async cluster(): Promise<readonly PatroniMember[] | undefined> {
    const answer = await this.#ask('/cluster');
    return ((await answer?.json()) as { members?: PatroniMember[] } | undefined)?.members;
  }

  /** Runs SQL on this node's PostgreSQL. */
  sql(statement: string): Promise<RunResult> {
    const psql = join(this.#folder, '../postgres/usr/lib/postgresql/15/bin/psql');
    const target = `host=127.0.0.1 port=${this.#ports.sql} user=postgres dbname=postgres connect_timeout=30`;
    return run(psql, ['-X', '-A', '-t', '-v', 'ON_ERROR_STOP=1', '-c', statement, target], {
      env: { ...environment(dirname(this.#folder)).env, PGPASSWORD: PASSWORD },
    });
  }

  /** The logs of Patroni and its PostgreSQL. */
  log(): string {
    return `${this.#process?.output() ?? ''}${this.#process?.errors() ?? ''}`;
  }

  /** Simulates a power failure: kills Patroni and its PostgreSQL together. */
  async kill(): Promise<void> {
    const postmaster = await this.sql("select pg_read_file('postmaster.pid')");
    this.#process?.child.kill('SIGKILL');
    const pid = Number(postmaster.stdout.split('\n')[0]);
    if (Number.isSafeInteger(pid) && pid > 1) process.kill(pid, 'SIGKILL');
    await this.#process?.stop('SIGKILL');
  }

  async stop(): Promise<void> {
    await this.#process?.stop('SIGTERM');
  }

  async #ask(path: string): Promise<Response | undefined> {
    const signal = AbortSignal.timeout(5_000);
    return fetch(`http://127.0.0.1:${this.#ports.rest}${path}`, { signal }).catch(() => undefined);
  }

  #configuration(etcdHosts: readonly string[]): object {
    const postgres = join(this.#folder, '../postgres');
    return {
      scope: 'shop',
      name: this.name,
      restapi: { listen: `127.0.0.1:${this.#ports.rest}`, connect_address: `127.0.0.1:${this.#ports.rest}` },
      etcd3: { hosts: etcdHosts },
      bootstrap: { dcs: TIMING, initdb: [{ encoding: 'UTF8' }, { locale: 'C' }] },
      postgresql: {
        listen: `127.0.0.1:${this.#ports.sql}`,
        connect_address: `127.0.0.1:${this.#ports.sql}`,
        data_dir: join(this.#folder, 'data'),
        bin_dir: join(postgres, 'usr/lib/postgresql/15/bin'),
        pgpass: join(this.#folder, 'pgpass'),
        authentication: {
          superuser: { username: 'postgres', password: PASSWORD },
          replication: { username: 'replicator', password: PASSWORD },
        },
        pg_hba: [
          'host all all 127.0.0.1/32 md5',
          'host replication replicator 127.0.0.1/32 md5',
          'local all all trust',
        ],
        parameters: {
          unix_socket_directories: this.#folder,
          timezone: 'GMT',
          log_timezone: 'GMT',
          shared_buffers: '16MB',
        },
      },
    };
  }
}

/** Returns the Python command and an environment with the libraries of both Python and PostgreSQL. */
function environment(parent: string): { readonly command: string; readonly env: Readonly<Record<string, string>> } {
  const { command, env } = python(join(parent, 'python'));
  const libraries = ['usr/lib', 'lib'].map((folder) => join(parent, 'postgres', folder, TRIPLET));
  return { command, env: { ...env, LD_LIBRARY_PATH: [env['LD_LIBRARY_PATH'], ...libraries].join(':') } };
}
