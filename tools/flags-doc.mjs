// Writes docs/operating/flags.md from the tables that `keelson member` reads; `--check` only checks whether it is up to
// date.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';

const root = join(import.meta.dirname, '..');
const load = (name) => import(join(root, 'dist', 'config', 'member', `${name}.js`));
const [{ MEMBER_SECTIONS }, { FLAGS_WITHOUT_EFFECT, RENAMED }, { FEATURE_GATES, SERVED_GATES }] = await Promise.all([
  load('flags'),
  load('flags-without-effect'),
  load('feature-gates'),
]);

const cell = (text) => text.replaceAll('|', '\\|');
const table = (head, rows) =>
  [head, head.map(() => '---'), ...rows].map((row) => `| ${row.map(cell).join(' | ')} |`).join('\n');
const code = (text) => (text === undefined || text === '' ? '' : `\`${text}\``);
const oldNames = (name) =>
  [...RENAMED]
    .filter(([, now]) => now === name)
    .map(([old]) => `--${old}`)
    .join(', ');

const served = MEMBER_SECTIONS.map(
  ({ title, flags }) =>
    `### ${title}\n\n${table(
      ['flag', 'default', 'does'],
      flags.map(({ name, value, default: usual, help }) => [
        code(`--${name}${value ? ` ${value}` : ''}`),
        code(usual),
        help,
      ]),
    )}`,
).join('\n\n');
const idle = FLAGS_WITHOUT_EFFECT.filter((flag) => flag.idle);
const refused = FLAGS_WITHOUT_EFFECT.filter((flag) => flag.only);

const text = `# Flags of a member

Generated from the tables in \`config/member\` (\`npm run fix\`); every flag of etcd 3.5 and 3.6 is in one of them.

Flags follow Go's flag package: one dash or two, \`--flag=value\` or \`--flag value\`; a switch without a value is true, and takes another value
only behind \`=\`. Each flag can also be set by a variable (\`--listen-peer-urls\`: \`ETCD_LISTEN_PEER_URLS\`). A flag together with its variable is
refused, as by etcd. With \`--config-file\` (or \`ETCD_CONFIG_FILE\`) a YAML file in etcd's format replaces all flags and variables, which are then ignored;
the log names its unknown and retired settings. An invalid setting ends the program with one line on standard error and exit code 2,
before anything is written. The names with \`experimental-\` of etcd 3.5 mean the same as those without; both together are refused.

A program called \`etcd\` that is a link to \`keelson\` is \`keelson member\`: static pods, unit files and test suites that start an etcd binary need
nothing else. \`etcd --version\` prints the version of etcd that it is compatible with.

## Served

${served}

## Without effect

These flags are accepted with any value, so that manifests and scripts work unchanged. The log names each given one, and the reason.

${table(
  ['flag', 'old name', 'why'],
  idle.map(({ name, why }) => [code(`--${name}`), code(oldNames(name)), why]),
)}

Feature gates (\`--feature-gates NAME=BOOL,...\`): ${SERVED_GATES.map(code).join(' and ')} do the same as the flags with these names. Known, and without effect: ${FEATURE_GATES.filter(
  (gate) => !SERVED_GATES.includes(gate),
)
  .map(code)
  .join(', ')}. An unknown one is refused.

## Refused

These flags ask for functions that Keelson does not have. Only the values in the table are accepted; \`unset\` means an empty value.

${table(
  ['flag', 'accepted', 'why'],
  refused.map(({ name, only, why }) => [
    code(`--${name}`),
    only.map((value) => (value === '' ? 'unset' : code(value))).join(', '),
    why,
  ]),
)}

## Differences from etcd

- \`--advertise-client-urls\` may be left out when \`--listen-client-urls\` names one address; with \`0.0.0.0\` it is needed.
- \`--client-cert-auth\` without an https URL, or without \`--trusted-ca-file\`, is refused; etcd serves every client, or every client that has a certificate of any
  public CA. \`--auto-tls\` together with a flag that requires client certificates is refused; etcd ignores the requirement.
- Members with https need \`--peer-trusted-ca-file\` or \`--peer-auto-tls\`.
- \`--grpc-keepalive-interval\` is 30 s instead of 2 h, so that a client that vanished does not keep its watches for hours.
- \`--snapshot-count\` is that of etcd 3.6.
`;

const path = join(root, 'docs', 'operating', 'flags.md');
let before = '';
try {
  before = readFileSync(path, 'utf8');
} catch {
  // the first one
}
if (before === text) process.exit(0);
if (process.argv.includes('--check')) {
  process.stderr.write('  docs/operating/flags.md is not what the tables say: run `npm run fix`\n');
  process.exit(1);
}
writeFileSync(path, text);
