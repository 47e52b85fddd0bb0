/** The use of the disk by logs: the number of syncs (or durable writes), and their total duration. */
export interface DiskUse {
  readonly syncs: number;
  readonly seconds: number;
}

const SYNC = 'etcd_disk_wal_fsync_duration_seconds';

/** Returns the sum over members, of the metrics that Keelson and etcd both have. */
export async function diskUseOf(urls: readonly string[]): Promise<DiskUse> {
  const texts = await Promise.all(urls.map(async (url) => (await fetch(`${url}/metrics`)).text()));
  const sumOf = (name: string): number => texts.reduce((sum, text) => sum + sampleIn(text, name), 0);
  return { syncs: sumOf(`${SYNC}_count`), seconds: sumOf(`${SYNC}_sum`) };
}

/** Returns the value of an unlabeled sample in Prometheus' text format, or 0 if it is missing. */
export function sampleIn(text: string, name: string): number {
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${name} `));
  return line === undefined ? 0 : Number(line.slice(name.length + 1));
}
