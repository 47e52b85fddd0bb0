import { describeSetting, groupsOf, type NamedSetting, usageOf } from '../../config/describe.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';

/** Returns the `--help` text. `name` is the name under which the program was invoked. */
export function memberHelp(name: string): string {
  const sections = groupsOf(MEMBER_SETTINGS)
    .map(([title, flags]) => `${title}:\n${flags.map(helpOf).join('')}\n`)
    .join('');
  return `Usage: ${name} [flags]

Runs one member of the store. It speaks the etcd v3 API: any etcd client works, etcdctl and kube-apiserver included.
It takes etcd's flags; each can also be set in the environment (as in ETCD_NAME) or in --config-file. Other etcd flags\nare either ignored or rejected; docs/reference/member-flags.md lists them all.

${sections}Examples:
  keelson member --name m1 --data-dir ./m1
  keelson member --name m1 --data-dir ./m1 \\
    --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \\
    --listen-peer-urls http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380 \\
    --initial-cluster m1=http://127.0.0.1:2380,m2=http://127.0.0.1:2390,m3=http://127.0.0.1:2400
`;
}

const helpOf = (row: NamedSetting): string => `  ${usageOf(row)}\n      ${describeSetting(row, 'member')}\n`;
