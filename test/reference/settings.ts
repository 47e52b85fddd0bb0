import { describeDefault, groupsOf, type NamedSetting, namedRows, usageOf } from '../../config/describe.ts';
import { FEATURE_GATES, SERVED_GATES } from '../../config/member/feature-gates.ts';
import type { Mode } from '../../config/setting.ts';
import { SETTINGS, tableOf } from '../../config/settings.ts';
import { clusterTopicOf } from '../../server/master/state/settings/topics.ts';
import { type Blocks, code, codeList, escapeText, paragraphs, table, wrap } from './markdown.ts';

type Rows = readonly NamedSetting[];

/** The modes whose pages describe the settings that other modes share. */
const PARTS = [
  ['member', 'a member'],
  ['apiserver', 'an API server'],
] as const;

/** Returns the blocks of the page of a member or an API server. */
export function flagBlocks(mode: 'member' | 'apiserver'): Blocks {
  const rows = namedRows(tableOf(mode));
  return {
    settings: paragraphs(
      groupsOf(tableOf(mode)).flatMap(([title, group]) => [`### ${title}`, settingsTable(group, mode)]),
    ),
    ignored: flagsBy('reason', rows, ({ ignored, why }) => (ignored ? why : undefined)),
    unsupported: flagsBy('reason', rows, whyUnsupported),
    renamed: wrap(flagList(rows.filter(({ renamed }) => renamed))),
    'managed by up': managedBy('up'),
    gates: wrap(codeList(FEATURE_GATES.filter((gate) => !SERVED_GATES.includes(gate)))),
  };
}

/** Returns the blocks of a master's page, which only names the settings that are the same for one of its parts. */
export function masterBlocks(): Blocks {
  const groups = groupsOf(tableOf('master'));
  const sections = groups.flatMap(([title, rows]) => [
    `### ${title}`,
    ownSettingsTable(rows, 'master'),
    ...PARTS.map(([part, noun]) => {
      const flags = flagList(rows.filter((row) => partWithSame(row, 'master') === part));
      const anchor = title.toLowerCase().replace(/\W+/g, '-');
      return flags && wrap(`As for [${noun}](${part}-flags.md#${anchor}): ${flags}.`);
    }),
  ]);
  const supported = groups.flatMap(([, rows]) => rows);
  return {
    settings: paragraphs(sections),
    topics: flagsBy('topic', supported, ({ name }) => clusterTopicOf(name)),
    managed: managedBy('master'),
  };
}

/** Returns the table of those rows that a member and an API server lack, or have with another default. */
export function ownSettingsTable(rows: Rows, mode: Mode): string {
  const own = rows.filter((row) => partWithSame(row, mode) === undefined);
  return settingsTable(own, mode);
}

function partWithSame(row: NamedSetting, mode: Mode): Mode | undefined {
  return PARTS.map(([part]) => part).find((part) => {
    const other = tableOf(part)[row.name];
    if (other === undefined || other.help !== row.help || other.group !== row.group) return false;
    return describeDefault(other, part) === describeDefault(row, mode);
  });
}

function settingsTable(rows: Rows, mode: Mode): string {
  const cells = rows.map((row) => [code(usageOf(row)), describeDefault(row, mode, code), escapeText(row.help ?? '')]);
  return table(['flag', 'default', 'description'], cells);
}

/** Returns a table with one line for the flags of each value of a property. */
function flagsBy(property: string, rows: Rows, read: (row: NamedSetting) => string | undefined): string {
  const values = [...new Set(rows.flatMap((row) => read(row) ?? []))];
  const cells = values.map((value) => [flagList(rows.filter((row) => read(row) === value)), value]);
  return table(['flags', property], cells);
}

function whyUnsupported({ only, why }: NamedSetting): string | undefined {
  if (only === undefined) return undefined;
  const accepted = codeList(only.map((text) => text || '""'));
  return [why, accepted && `accepted: ${accepted}`].filter(Boolean).join('; ');
}

const managedBy = (mode: Mode): string =>
  wrap(flagList(namedRows(SETTINGS).filter(({ managed }) => managed?.includes(mode))));

const flagList = (rows: Rows): string => codeList(rows.map(({ name }) => `--${name}`));
