/** The programs of the check's Pods, for busybox. */

import { shell } from '../../base/shell-word.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { Probe, ProbeResult } from './model.ts';

export const PORT = 8080;
export const SERVICE = 'check';
/** The line that a server logs. */
export const GREETING = 'serving';

/**
 * Returns the script of a web server. The files `ipv4` and `ipv6` fill exactly one packet, because virtual links pass
 * the offloaded segments of a longer response whatever their MTU.
 */
export const serverScript = (lifeSeconds: number): string => `set -e
trap 'exit 0' TERM
for program in httpd wget nslookup timeout; do
  command -v $program >/dev/null || { echo "$program is missing"; exit 127; }
done
echo ${GREETING}
cd /www
mtu=$(cat /sys/class/net/eth0/mtu || echo 1500)
echo ok >small
head -c $((mtu - 52)) /dev/zero >ipv4
head -c $((mtu - 72)) /dev/zero >ipv6
head -c 65536 /dev/zero >large
httpd -p ${PORT}
sleep ${lifeSeconds} &
wait`;

/**
 * `series ID COUNT COMMAND...` prints the ID when COUNT calls in a row have succeeded, or else with the last error.
 * busybox has too little TLS for some API servers, so `api` accepts every response to its handshake.
 */
const FUNCTIONS = `limited() { timeout $limit "$@" 2>&1; }
get() { limited wget -q -Y off -O /dev/null "$@"; }
api() {
  text=$(get "https://$1/livez")
  case "$? $text" in 143* | 124* | *"t connect"* | *"not an http"*) echo "$text"; return 1 ;; esac
}
lookup() {
  text=$(limited nslookup -type=$type "${SERVICE}.$zone." $1)
  echo "$text" | grep -qFx "Address: $expected" || { echo "$text" | sed 's/find .*:/find the name:/'; return 1; }
}
series() {
  id=$1 count=$2 good=0 bad=0 end=$(($(date +%s) + patience))
  shift 2
  while [ $good -lt $count ]; do
    if text=$("$@" 2>/dev/null); then good=$((good + 1)); continue; fi
    good=0 bad=$((bad + 1))
    if [ $bad -gt 1 ] && [ $(date +%s) -ge $end ]; then
      text=$(echo "$text" | grep -Ev '^$|^Terminated|note:' | tail -n 1 | tail -c ${CHECK_LIMITS.errorChars})
      echo "$id \${text:-no response}"
      return 1
    fi
    sleep 1
  done
  echo $id
}
zone=$(awk '$1 == "search" { print $2 }' /etc/resolv.conf)`;

/**
 * Returns a script that runs all probes at once, except that `packets` waits for the success of the probe before it.
 * The results become the container's termination message, which needs no connection to the kubelet.
 */
export function clientScript(
  probes: readonly Probe[],
  { serviceIp, patienceMs }: { readonly serviceIp: string; readonly patienceMs: number },
): string {
  return [
    `patience=${Math.ceil(patienceMs / 1000)} expected=${shell`${serviceIp}`} type=${serviceIp.includes(':') ? 'aaaa' : 'a'}`,
    `limit=${Math.max(CHECK_LIMITS.callSeconds, Math.floor((patienceMs / 1000) * CHECK_LIMITS.callShare))}`,
    FUNCTIONS,
    'exec >>/dev/termination-log',
    ...probes.map((probe, i) => `series ${i} ${seriesOf(probe)} ${probes[i + 1]?.kind === 'packets' ? '&&' : '&'}`),
    'wait',
  ].join('\n');
}

function seriesOf({ kind, address }: Probe): string {
  const { directCalls, serviceCalls } = CHECK_LIMITS;
  const url = (file: string): string => shell`${`http://${address}/${file}`}`;
  switch (kind) {
    case 'pod':
      return `${directCalls} get ${url('small')}`;
    case 'packets':
      return `${directCalls} get ${url(address.startsWith('[') ? 'ipv6' : 'ipv4')} ${url('large')}`;
    case 'service':
      return `${serviceCalls} get ${url('small')}`;
    case 'dns':
      return `${serviceCalls} lookup`;
    case 'dns-server':
      return `${directCalls} lookup ${shell`${address}`}`;
    case 'api':
    case 'api-server':
      return `1 api ${shell`${address}`}`;
  }
}

/** Returns the results in a client's output, or undefined if one is missing. */
export function parseResults(probes: readonly Probe[], output: string): readonly ProbeResult[] | undefined {
  const errors = new Map([...output.matchAll(/^(\d+)(?: (.+))?$/gm)].map(([, id, error]) => [Number(id), error]));
  const isComplete = probes.every(({ kind }, i) => errors.has(i) || (kind === 'packets' && errors.get(i - 1)));
  return isComplete
    ? probes.flatMap((probe, i) => (errors.has(i) ? { ...probe, error: errors.get(i) } : []))
    : undefined;
}
