import { resolve } from 'node:path';
import type { Host } from '../kit/hosts.ts';
import { WAIT } from '../kit/masters.ts';
import { output, type RunOptions, run } from '../kit/process.ts';

/** The start of PATH on such a host: the stand-ins for sudo and systemd, and what was installed. */
export const SYSTEM_PATH = '/run/stand-ins/bin:/usr/local/bin:/usr/sbin';

// The shell stays as the first process, which reaps the services.
const BOOT = `
  mount -t tmpfs -o mode=755 none /run
  cp -r "$1" /run/stand-ins
  for path in /etc /usr/local; do
    mkdir -p /run/upper$path /run/work$path
    mount -t overlay -o lowerdir=$path,upperdir=/run/upper$path,workdir=/run/work$path none $path
  done
  for path in /var/lib /var/log; do mount -t tmpfs -o mode=755 none $path; done
  echo booted; cat; exit`;

/**
 * Gives a host its own processes, /etc, /usr/local, /run, /var/lib and /var/log, so that it can install packages, users
 * and services without changing this machine. npm installs from this machine's cache. It ends with its network.
 */
export async function bootSystem(host: Host): Promise<Host> {
  const namespaces = ['--mount', '--pid', '--mount-proc', '--kill-child'];
  const init = host.start('unshare', [...namespaces, 'bash', '-ec', BOOT, 'init', resolve('test/conformance/systemd')]);
  await init.waitFor(/^booted$/m, WAIT.timeoutMs);
  const npm = (await output(run('npm', ['config', 'get', 'cache', 'userconfig', 'globalconfig']))).trim().split('\n');
  const variables = [...npm, 'prefix=/usr/local', 'offline=true'].map((setting) => `npm_config_${setting}`);
  const inside = (command: string, args: readonly string[], { cwd = '/' }: RunOptions = {}): readonly string[] => [
    ...[`--mount=/proc/${init.pid}/ns/mnt`, `--pid=/proc/${init.pid}/ns/pid_for_children`],
    ...['env', `--chdir=${cwd}`, '--unset=KEELSON_CONFIG_FILE', ...variables, command, ...args],
  ];
  return {
    address: host.address,
    run: (command, args, options) => host.run('nsenter', inside(command, args, options), options),
    start: (command, args, options) => host.start('nsenter', inside(command, args, options), options),
  };
}
