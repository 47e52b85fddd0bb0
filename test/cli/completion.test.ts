import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { SHELLS, type Shell } from '../../cli/completion/script.ts';
import { run } from '../kit/process.ts';

const MAIN = fileURLToPath(new URL('../../cli/main.js', import.meta.url));
let folder = '';
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'keelson-completion-'));
  await writeFile(join(folder, 'backup.db'), '');
});
after(() => rm(folder, { recursive: true, force: true }));

/** A line up to the cursor, and the completions offered there. */
const ROWS: readonly (readonly [line: readonly string[], offered: readonly string[]])[] = [
  [['sna'], ['snapshot']],
  [
    ['snapshot', ''],
    ['import', 'inspect', 'restore', 'save', 'status'],
  ],
  [['up', '--mem'], ['--members']],
  [['member', '--listen-peer'], ['--listen-peer-urls']],
  [['snapshot', 'save', '--endp'], ['--endpoints']],
  [
    ['completion', ''],
    ['bash', 'fish', 'zsh'],
  ],
];

/** Queries a shell without a terminal, by calling its completion functions as the shell would. */
const ASK: Readonly<Record<Shell, (script: string, line: readonly string[]) => readonly string[]>> = {
  bash: (script, line) => [
    '-c',
    `source "$1"; shift; COMP_WORDS=(keelson "$@"); COMP_CWORD=$#; compopt() { :; }; _keelson; printf '%s\\n' "\${COMPREPLY[@]}"`,
    'bash',
    script,
    ...line,
  ],
  zsh: (script, line) => [
    '-fc',
    `compdef() { :; }; source "$1"; shift; words=(keelson "$@"); CURRENT=\${#words}
_describe() { local name="\${@[-1]}" each; for each in "\${(@P)name}"; do [[ "\${each%%:*}" == "\${words[CURRENT]}"* ]] && print -r -- "\${each%%:*}"; done; true; }
_keelson`,
    'zsh',
    script,
    ...line,
  ],
  fish: (script, line) => [
    '--no-config',
    '-c',
    'source $argv[1]; complete -C "keelson $argv[2]"',
    script,
    line.join(' '),
  ],
};

for (const shell of SHELLS) {
  describe(`keelson completion ${shell}`, async () => {
    const isThere = await run(shell, ['-c', 'true']).then(
      () => true,
      () => false,
    );
    const skip = isThere ? false : `${shell} is not installed`;
    let script = '';
    before(async () => {
      script = join(folder, `keelson.${shell}`);
      await writeFile(script, (await run(process.execPath, [MAIN, 'completion', shell])).stdout);
    });
    for (const [line, offered] of ROWS) {
      it(`keelson ${line.join(' ')}`, { skip }, async () => {
        const { code, stdout, stderr } = await run(shell, ASK[shell](script, line), { cwd: folder });
        assert.equal(stderr, '');
        assert.equal(code, 0);
        const names = stdout.split('\n').flatMap((each) => each.split('\t')[0] || []);
        assert.deepEqual(names.sort(), offered);
      });
    }
  });
}

it('output that exceeds a pipe reaches a slow reader whole, and a reader may leave early', async () => {
  const pipeTo = (reader: string) =>
    run('bash', ['-o', 'pipefail', '-c', `"$@" ${reader}`, '-', process.execPath, MAIN, 'completion', 'fish'], {
      cwd: folder,
    });
  await pipeTo('> whole');
  for (const reader of ['| (dd bs=1 count=1 2>/dev/null; sleep 0.3; cat) | cmp - whole', '| head -c 1']) {
    const { code, stderr } = await pipeTo(reader);
    assert.deepEqual([code, stderr], [0, ''], reader);
  }
});
