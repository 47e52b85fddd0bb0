import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { lstatSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { placeOf } from '../../cli/sudo/commands.ts';
import { COMMAND_NAMES, type CommandName } from '../../config/command-names.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output, run } from '../kit/process.ts';

/** Root runs every command that concerns a master on one of another user, from a directory that only root may read. */

const [SERVICE, CALLER] = [61_001, 61_002];
const folder = await temporaryFolder();
const at = (name: string): string => join(folder.path, name);
const shell = (script: string): string => execFileSync('sh', ['-ec', script], { cwd: folder.path, encoding: 'utf8' });
const ARCHIVE = `--backup-url=file://${at('archive')} --backup-key-file=key`;

/**
 * Returns the paths below a directory that the service does not own. It omits those that the master deletes meanwhile;
 * `find` fails at such a directory even with `-ignore_readdir_race`.
 */
function foreignFilesIn(directory: string): readonly string[] {
  return namesIn(directory).flatMap((name) => {
    const path = join(directory, name);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return [];
    return [...(stats.uid === SERVICE ? [] : [path]), ...(stats.isDirectory() ? foreignFilesIn(path) : [])];
  });
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** The arguments, and the error if the command can only get as far as that on one master. */
type Rows = Partial<Record<CommandName, readonly [args: string, error?: RegExp]>>;
const WHILE_RUNNING: Rows = {
  'config set': [`${ARCHIVE.replaceAll('--', '')} authentication-token-webhook-config-file=webhook`],
  'config unset': ['authentication-token-webhook-config-file'],
  'backup forget': [''],
  'backup now': [''],
  'controllers resume': [''],
  'backup prune': [`${ARCHIVE} --keep-all=7d`],
  'backup repair': [ARCHIVE],
  'backup remove': [`${ARCHIVE} --timeline=1`, /timeline/],
  'snapshot save': ['../home/saved.db'],
  'snapshot inspect': ['../home/saved.db'],
  adopt: ['--finish', /adopt/],
  'certs revoke': ['--user=nobody --unlisted'],
  'cluster remove': ['absent', /absent/],
  'token delete': ['absent', /token/],
  'check-store': ['', /reads all of them/],
  'secrets give-up': ['', /nothing to give up/],
  'secrets rotate': ['', /encrypt/],
  upgrade: ['--to=1.37 --dry-run'],
  fork: ['../home/saved.db --save=../home/fork'],
  history: ['namespace/default'],
  diff: ['--since=2'],
  undelete: ['configmap/absent', /absent|delet/],
  revert: ['--to=2 --namespace=absent', /absent/],
  console: ['--context=absent', /context/],
};
const WHILE_STOPPED: Rows = {
  'cluster recover': [''],
  'cluster resume': ['', /./],
  'cluster rebuild': ['', /./],
};
const WITHOUT_DATA: Rows = {
  'snapshot import': [`--from=etcd --data-dir=${at('data')}`, /etcd.member/],
  'backup restore': [`${ARCHIVE} --latest --data-dir=${at('data')}`],
  'snapshot restore': ['../home/saved.db --pki=pki'],
};

describe('under sudo', { skip: process.getuid?.() !== 0 && 'needs root' }, () => {
  const env = {
    SYSTEMD_UNIT_PATH: at('root'),
    KEELSON_CONFIG_FILE: undefined,
    KUBECONFIG: undefined,
    HOME: at('root'),
    SUDO_UID: String(CALLER),
    SUDO_USER: 'admin',
  };
  let master: Machine;
  const sudo = (line: string) =>
    run(process.execPath, [master.program, ...line.trim().split(' ')], { cwd: at('root'), env, ...WAIT });
  const assertOwners = (): void => {
    for (const top of [at('data'), at('archive')]) {
      assert.equal(statSync(top).uid, SERVICE, top);
      assert.deepEqual(foreignFilesIn(top), []);
    }
  };

  function check(rows: Rows, prepare?: () => unknown): void {
    for (const [name, [args, error]] of Object.entries(rows))
      it(name, async () => {
        await prepare?.();
        const { code, stdout, stderr } = await sudo(`${name} ${args}`);
        assert.doesNotMatch(stderr, /EACCES|of root's files/);
        if (code !== 0) assert.match(stderr + stdout, error ?? /^$/);
        assertOwners();
      });
  }

  before(async () => {
    master = await Machine.onLoopback(at('data'), { env });
    shell(`chmod 755 .; echo 'data-dir: ${at('data')}' > config.yaml; umask 077
      mkdir -p root/etcd/member/snap root/etcd/member/wal home archive; chown ${SERVICE} archive; chown ${CALLER} home
      head -c 32 /dev/urandom | base64 > root/key; echo secret > root/token; echo damaged > root/etcd/member/snap/db
      echo KEELSON_CONFIG_FILE=${at('config.yaml')} > root/variables`);
    writeFileSync(
      at('root/keelson-server.service'),
      `[Service]\nUser=${SERVICE}\nEnvironmentFile=${at('root/variables')}\nExecStart=keelson server`,
    );
    const webhook = {
      clusters: [{ name: 'a', cluster: { server: master.url } }],
      users: [{ name: 'a', user: { tokenFile: 'token' } }],
      contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    };
    writeFileSync(at('root/webhook'), JSON.stringify({ ...webhook, 'current-context': 'a' }));
    await master.start(['server', '--init']);
    shell('cp -r data/pki root/');
  });
  after(async () => {
    await master.server?.stop('SIGKILL');
    await folder.remove();
  });

  check(WHILE_RUNNING);
  const listed = { ...WHILE_RUNNING, ...WHILE_STOPPED, ...WITHOUT_DATA, server: [] };
  for (const name of COMMAND_NAMES) if (placeOf(name) !== 'caller' && !(name in listed)) check({ [name]: [''] });

  it('an output belongs to the owner of its directory', async () => {
    for (const name of ['root', 'data']) await output(sudo(`snapshot save ../${name}/saved.db`));
    const owners = ['root/saved.db', 'data/saved.db', 'home/saved.db', 'home/fork'].map(
      (name) => statSync(at(name)).uid,
    );
    assert.deepEqual(owners, [0, SERVICE, CALLER, CALLER]);
  });

  it('the keys of a snapshot have its owner and stay private, and the hint uses sudo', async () => {
    const printed = await output(sudo('snapshot save ../home/own.db --data-dir=../data'));
    assert.match(printed, /^ {2}sudo keelson snapshot restore \S+own\.db --pki \S+own\.db\.pki$/m);
    assert.ok(namesIn(at('home/own.db.pki')).includes('ca.key'));
    assert.equal(shell(`find home/own.db home/own.db.pki ! -uid ${CALLER} -o -perm /077`), '');
  });

  it('a forgotten sudo is named', () => {
    const variables = { KEELSON_CONFIG_FILE: at('config.yaml') };
    const options = { cwd: at('home'), uid: CALLER, gid: CALLER, env: variables, encoding: 'utf8' } as const;
    for (const line of ['config set v=1', 'certs list', 'backup drill', 'snapshot save x.db --data-dir=../data']) {
      const { stderr } = spawnSync(process.execPath, [master.program, ...line.split(' ')], options);
      assert.match(stderr, /^keelson: this user may not read \S+data; run the command with sudo/, line);
    }
  });

  it("certs revoke reads the caller's and root's private files, and those that they name", async () => {
    const issue = (user: string) => output(sudo(`kubeconfig --user=${user} --data-dir=../data`));
    writeFileSync(at('home/alice'), await issue('alice'), { mode: 0o600 });
    shell(`chown ${CALLER} home/alice`);
    const [, data = ''] = /client-certificate-data: (\S+)/.exec(await issue('bob')) ?? [];
    writeFileSync(at('root/bob.crt'), Buffer.from(data, 'base64'), { mode: 0o600 });
    writeFileSync(at('root/bob'), 'users: [{name: bob, user: {client-certificate: bob.crt}}]', { mode: 0o600 });
    assert.match(await output(sudo('certs revoke ../home/alice')), /revoked \S+ of "alice"/);
    assert.match(await output(sudo('certs revoke bob')), /revoked \S+ of "bob"/);
  });

  it("root's files in the directory are repaired, but links give the service nothing", async () => {
    shell('chown -R 0 data/pki; ln -s ../root data/soft; ln root/token data/hard');
    assert.match((await sudo('status')).stderr, /of root's files/);
    assert.match((await sudo('config set backup-key-file=../data/soft/key')).stderr, /EACCES/);
    assert.equal(shell('rm data/soft data/hard; find root ! -uid 0'), '');
    assertOwners();
  });

  check(WHILE_STOPPED, () => master.server?.stop());
  check(WITHOUT_DATA, () => shell('rm -r data'));

  it('status explains a master that has not joined', async () => {
    shell('rm -r data/*');
    assert.match((await sudo('status --data-dir=../data')).stderr, /no master has joined/);
  });

  it('server --restore', async () => {
    shell('rm -r data');
    await master.start(['server', '--restore=latest', ...ARCHIVE.replace('=key', `=${at('root/key')}`).split(' ')]);
    await output(sudo('backup now'));
    assertOwners();
  });
});
