import { type Command, Option } from 'commander';
import { shell } from '../../base/shell-word.ts';
import { describeSetting, groupsOf, type NamedSetting, namedRows, usageOf } from '../../config/describe.ts';
import type { Mode, Setting, Table } from '../../config/setting.ts';
import type { SettingName } from '../../config/settings.ts';
import { MASTER_SETTINGS } from '../../config/table/master.ts';
import { UP_SETTINGS } from '../../config/table/up.ts';

const COLUMNS = 100;
const FLAG_COLUMNS = 30;

/** The flags in a brief help: the command's own, and the most used ones of the member and the API server. */
const BRIEF: Readonly<Record<'server' | 'up', { readonly own: Table; readonly common: readonly SettingName[] }>> = {
  server: {
    // The messages of a restore name the flags that allow a loss.
    own: Object.fromEntries(Object.entries(MASTER_SETTINGS).filter(([name]) => !name.startsWith('allow-'))),
    common: [
      'config-file',
      'data-dir',
      'name',
      'advertise-address',
      'secure-port',
      'tls-san',
      'listen-client-urls',
      'listen-peer-urls',
      'service-cluster-ip-range',
      'backup-url',
      'backup-key-file',
      'log-level',
    ],
  },
  up: {
    own: UP_SETTINGS,
    common: ['data-dir', 'controllers', 'simulation-file', 'backup-url', 'backup-key-file', 'log-level'],
  },
};

/** Limits a command's --help to its main flags, and adds --help-all for the rest. */
export function useBriefHelp(command: Command, table: Table, mode: keyof typeof BRIEF): void {
  const { own, common } = BRIEF[mode];
  const page = (...parts: readonly string[]): string =>
    `${[`Usage: ${shell`keelson ${command.name().split(' ')}`} [options]`, wrap(command.description(), 0), ...parts].join('\n\n')}\n`;
  const sections = (rows: Table): readonly string[] =>
    groupsOf(rows).map(([title, group]) => listFlags(title, group, mode));
  command.helpInformation = () => {
    const rows = common
      .flatMap((name) => namedRows(table).filter((row) => row.name === name))
      .map((row) => ({ ...row, help: row.summary ?? row.help ?? '' }));
    const more = `${shell`keelson ${command.name().split(' ')} --help-all`} lists every flag, including those for authentication and audit.`;
    return page(...sections(own), listFlags('Common settings', rows, mode), more);
  };
  command.addOption(new Option('--help-all', 'list every flag')).on('option:help-all', () => {
    command.helpInformation = () => page(...sections(table), compatibilityHelp(table).trimStart());
    command.help();
  });
}

/** Returns the paragraphs about the flags that exist only so that upstream's command lines work. */
export function compatibilityHelp(table: Table): string {
  const paragraph = (title: string, isListed: (row: Setting) => boolean): readonly string[] => {
    const names = namedRows(table)
      .filter((row) => row.help === undefined && isListed(row))
      .map(({ name }) => `--${name}`);
    return names.length === 0 ? [] : [`\n${title}:\n  ${wrap(names.join(', '), 2)}`];
  };
  return [
    ...paragraph('Accepted for compatibility and ignored', ({ ignored }) => ignored === true),
    ...paragraph('Not supported; rejected if they enable a feature', ({ only }) => only !== undefined),
  ].join('\n');
}

/** Wraps a text that starts at the column `indent`, and indents its further lines. */
export function wrap(text: string, indent: number): string {
  const lines = text.match(new RegExp(`\\S.{0,${COLUMNS - indent - 1}}(?=\\s|$)|\\S+`, 'g')) ?? [];
  return lines.join(`\n${' '.repeat(indent)}`);
}

function listFlags(title: string, rows: readonly NamedSetting[], mode: Mode): string {
  const lines = rows.map((row) => {
    const flag = `  ${usageOf(row)}`;
    const head = flag.length + 2 > FLAG_COLUMNS ? `${flag}\n${' '.repeat(FLAG_COLUMNS)}` : flag.padEnd(FLAG_COLUMNS);
    return head + wrap(describeSetting(row, mode), FLAG_COLUMNS);
  });
  return [`${title}:`, ...lines].join('\n');
}
