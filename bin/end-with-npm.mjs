// npm and npx start programs through a shell, which does not pass signals on, and outlives them: when either exits,
// this process stops as if it had received the signal. Without npm it outlives the shell that started it, as any server
// does.
import { readFileSync } from 'node:fs';
import process from 'node:process';

/**
 * Name and parent of a process; undefined where the system has no /proc: there npm's shell is all that is watched.
 * @param {number} pid
 */
function processOf(pid) {
  try {
    const [, name, parent] = /\((.*)\) \S+ (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? [];
    return { name, parent };
  } catch {
    return undefined;
  }
}

/** @param {string | undefined} name */
const isShell = (name) => /^(ash|bash|busybox|dash|sh|zsh)$/.test(name ?? '');

if (process.env.npm_command !== undefined) {
  const shell = process.ppid;
  const above = processOf(shell);
  const npm = isShell(above?.name) ? above?.parent : undefined;
  const watch = setInterval(() => {
    if (process.ppid === shell && (npm === undefined || processOf(shell)?.parent === npm)) return;
    clearInterval(watch);
    process.kill(process.pid, 'SIGTERM');
  }, 500);
  watch.unref();
}
