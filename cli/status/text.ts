import type { UnreadableReport } from '../../apiserver/store/unreadable-report.ts';
import { sizeText } from '../../base/size-text.ts';
import { completeCommands, type Selection } from '../../server/master/status/advice.ts';
import { describeBackup, describeLocalSnapshots } from '../../server/master/status/backup.ts';
import type { MemberStatus, Observation, OtherStoreStatus } from '../../server/master/status/observation.ts';
import type { Problem } from '../../server/master/status/problems.ts';
import { columns } from '../run/columns.ts';

/** Formats the status to fit one screen, with the problems last. */
export function formatStatus(
  cluster: Observation,
  problems: readonly Problem[],
  {
    notes = [],
    program = 'keelson',
    ...selection
  }: Selection & { readonly notes?: readonly string[]; readonly program?: string } = {},
): string {
  const lines = problems.flatMap(({ problem, remedy }) => [`- ${problem}`, `  Remedy: ${remedy}.`]);
  const verdict = problems.length === 0 ? 'No problems found.' : [`Problems: ${problems.length}`, ...lines].join('\n');
  // Names and reasons come from servers, and must not control the terminal.
  const parts = [
    completeCommands(formatCluster(cluster), selection),
    ...notes.map((note) => `Note: ${note}.`),
    verdict,
  ];
  return parts
    .join('\n\n')
    .replaceAll('run keelson ', `run ${program} `)
    .replace(/(?!\n)\p{Cc}/gu, '?');
}

function formatCluster(cluster: Observation): string {
  const { members, leader, revision, apiServers, unreadable, otherStores = [] } = cluster;
  const up = members.filter(({ role }) => role !== 'down').length;
  const expiry = members.some(({ certificate }) => certificate) ? ['CERTS EXPIRE'] : [];
  return [
    `${up} of ${members.length} members are reachable, ${leader === null ? 'there is no leader' : `${leader} is the leader`}, revision ${revision}.`,
    columns([
      ['MEMBER', 'ID', 'CLIENT URL', 'ROLE', 'VERSION', 'REVISION', 'RAFT INDEX', 'SIZE', 'IN USE', ...expiry],
      ...members.map(memberRow),
    ]),
    apiServers.length > 0 &&
      columns([
        ['API SERVER', 'STATE'],
        ...apiServers.map(({ url, error }) => [url, error === undefined ? 'ready' : `not ready: ${error}`]),
      ]),
    [...summaryLines(cluster)].join('\n'),
    unreadable && formatUnreadable(unreadable),
    ...otherStores.map((other) => formatOtherStore(other, cluster)),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function memberRow(member: MemberStatus): readonly string[] {
  const { name, id, clientUrls, role, error, certificate, sizeBytes = 0, inUseBytes = 0 } = member;
  const who = [name || '(new)', id, clientUrls[0] ?? ''];
  if (role === 'down') return [...who, `down: ${error ?? ''}`];
  const version = member.metricsError === undefined ? (member.keelsonVersion ?? member.version) : '?';
  const cells = [version, member.revision, member.raftIndex].map((value) => String(value ?? ''));
  const expiry = certificate === undefined ? [] : [certificate.expires.slice(0, 10)];
  return [...who, role, ...cells, sizeText(sizeBytes), sizeText(inUseBytes), ...expiry];
}

const ADOPTION = {
  following: 'etcd is still the store. When all masters run Keelson, run keelson adopt --finish',
  abandoned: 'it was abandoned. On each master, run keelson adopt --abandon',
  stopped: 'keelson adopt --export has stopped the API servers. Continue with --revert, or undo it with --finish',
};

function* summaryLines(cluster: Observation): Iterable<string> {
  const { members, alarms, controllers, backup, adoption, kubernetes, nodes, addons = [], notChecked } = cluster;
  if (kubernetes !== undefined)
    yield `Kubernetes: ${kubernetes.current}${kubernetes.next === undefined ? '' : `, changing to ${kubernetes.next}`}.`;
  if (adoption !== undefined && adoption !== 'adopted') yield `Adoption: ${ADOPTION[adoption]}.`;
  if (alarms.length > 0) yield `Alarms: ${alarms.map(({ member, alarm }) => `${alarm} of ${member}`).join(', ')}.`;
  else if (!notChecked.some(({ subject }) => subject === 'alarms')) yield 'No alarms.';
  if (controllers !== undefined)
    yield `Controllers: ${controllers.leader === null ? 'there is no leader' : `${controllers.leader} is the leader`}.`;
  for (const { program, holder } of controllers?.pauses ?? [])
    yield `Paused: the controllers that ${program} replaces, because ${JSON.stringify(holder)} holds its lease.`;
  if (nodes?.count) yield `Nodes: ${nodes.count - nodes.notReady.length} of ${nodes.count} are ready.`;
  if (nodes?.count && addons.length > 0)
    yield `Add-ons: ${addons.map(({ name, ready, desired }) => `${name} ${ready}/${desired}`).join(', ')}.`;
  if (backup !== undefined) yield* describeBackup(backup);
  else if (members.every((member) => member.keelsonVersion && !member.backup)) yield 'No member has a --backup-url.';
  else if (members.some(({ role, keelsonVersion, backup }) => role === 'leader' && keelsonVersion && !backup))
    yield 'The leader has no --backup-url.';
  else if (members.some(({ keelsonVersion }) => keelsonVersion)) yield 'Backup: no status from a leader.';
  if (backup?.proof?.proven)
    yield "Key: the proof uses the masters' key. A restore needs your copy, which only a drill on another machine tests.";
  yield* describeLocalSnapshots(members);
  for (const reason of new Set(notChecked.map((gap) => gap.reason))) {
    const subjects = notChecked.filter((gap) => gap.reason === reason).map(({ subject }) => subject);
    yield `Not checked: ${subjects.join(', ')} (${reason}).`;
  }
}

function formatUnreadable({ count, objects }: UnreadableReport): string {
  return [
    `Unreadable objects: ${count}. Lists that include them fail.`,
    ...objects.map(
      ({ key, reason, fault }) =>
        `  ${JSON.stringify(key)}: ${reason}${fault === 'unavailable' ? ' until its KMS returns' : ''}`,
    ),
  ].join('\n');
}

function formatOtherStore({ resources, status, error }: OtherStoreStatus, main: Observation): string {
  const title = `Store for ${resources.join(', ')}:`;
  if (status === undefined) return `${title} ${error}.`;
  const isOmitted = main.backup !== undefined && status.backup === undefined;
  const note = isOmitted ? '\n\nBackup: NONE reported; the archive of the main store lacks these resources.' : '';
  return `${title} ${formatCluster(status)}${note}`;
}
