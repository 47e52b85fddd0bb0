import { Gauge, type Registry } from 'prom-client';
import type { MemoryPressure } from '../../apiserver/filters/memory.ts';
import type { Logger } from '../process/log.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';

export interface ServingMemory {
  readonly monitor: MemoryMonitor;
  readonly pressure: () => MemoryPressure;
  exportTo(metrics: Registry): void;
}

/** Monitors an API server's memory, and logs each change of the pressure. */
export function servingMemory(logger: Logger): ServingMemory {
  const monitor = new MemoryMonitor();
  let logged: MemoryPressure = 'none';
  const pressure = (): MemoryPressure => {
    const now = monitor.pressure();
    if (now !== logged) {
      const fields = { pressure: now, usedShare: monitor.usedShare };
      if (now === 'none') logger.info(fields, 'memory is sufficient again');
      else logger.warn(fields, 'short of memory: rejecting requests with 429');
    }
    logged = now;
    return now;
  };
  const exportTo = (metrics: Registry): void => {
    const gauge: Gauge = new Gauge({
      name: 'keelson_apiserver_memory_used_ratio',
      help: 'Used share of the tightest memory limit: a heap, the cgroup or the machine.',
      registers: [metrics],
      collect() {
        pressure();
        gauge.set(monitor.usedShare);
      },
    });
  };
  return { monitor, pressure, exportTo };
}
