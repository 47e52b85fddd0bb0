import { APISERVER_FLAGS, PREFIX_FLAG, STORE_FLAGS } from '../../config/apiserver/flags.ts';
import { grouped } from '../../config/apiserver/groups.ts';
import { ARCHIVE_READER_FLAGS } from '../../config/backup-flags.ts';
import { type Flag, isForCompatibility } from '../../config/flag.ts';

/** docs/operating/apiserver-flags.md, from the tables that `keelson apiserver` reads. */
export function apiServerFlagsPage(): string {
  const flags = [...grouped([...STORE_FLAGS, PREFIX_FLAG, ...APISERVER_FLAGS]), ...ARCHIVE_READER_FLAGS];
  const served = flags.filter((flag) => !isForCompatibility(flag));
  const others = flags.filter(isForCompatibility);
  const groups = [...new Set(served.map(({ group = '' }) => group))];
  return `# Flags of an API server

Written from the tables in \`cli/flags\` (\`KEELSON_REWRITE=1 npm test -- cli/flags-page\`); not edited by hand. Names are those of kube-apiserver.
\`keelson up\` and \`keelson server\` take them, too.

${groups.map((group) => `## ${group}\n\n${table(served.filter((flag) => flag.group === group))}`).join('\n\n')}

## Without effect

These flags are accepted with any value, so that existing command lines work. The log names the given ones.

${reasons(others.filter(({ idle }) => idle === true))}

## Not supported

These flags are rejected, except with a value that turns the function off.

${reasons(others.filter(({ only }) => only !== undefined))}
`;
}

function table(flags: readonly Flag[]): string {
  const cell = (text: string): string => text.replaceAll('|', '\\|');
  const rows = flags.map(
    ({ name, value, default: usual, help }) =>
      `| \`--${name}${value === undefined ? '' : ` ${cell(value)}`}\` | ${usual === undefined ? '' : `\`${cell(usual)}\``} | ${cell(help)} |`,
  );
  return ['| flag | default | does |', '|---|---|---|', ...rows].join('\n');
}

function reasons(flags: readonly Flag[]): string {
  const reasonOf = ({ why, only = [] }: Flag): string => why ?? `only ${only.join(', ')} is supported`;
  const rows = [...new Set(flags.map(reasonOf))].map(
    (reason) => `| ${names(flags.filter((flag) => reasonOf(flag) === reason))} | ${reason} |`,
  );
  return ['| flags | why |', '|---|---|', ...rows].join('\n');
}

const names = (flags: readonly Flag[]): string => flags.map(({ name }) => `\`--${name}\``).join(', ');
