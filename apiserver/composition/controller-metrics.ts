import { Counter, Gauge, type Registry } from 'prom-client';
import type { Leadership } from '../controller-runner/leadership.ts';
import type { PauseState } from '../controller-runner/operator-pause.ts';
import type { ControllerHost } from '../controller-runner/process/host.ts';

interface Measured {
  readonly leadership: Leadership;
  readonly host: ControllerHost | undefined;
  readonly operatorPause: PauseState;
}

/** Exports the state of the leadership and of the controllers' process. */
export function exportControllers(metrics: Registry, { leadership, host, operatorPause }: Measured): void {
  const add = (name: string, help: string, measure: () => number | boolean | undefined): void => {
    const collect = (): void => {
      metric.reset();
      metric.inc(Number(measure() ?? 0));
    };
    const options = { name, help, registers: [metrics], collect };
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options);
  };
  add('keelson_controller_leader', 'Whether this server leads the controllers.', () => leadership.isLeader);
  add('keelson_controllers_paused', 'Whether this server leads paused controllers.', () => operatorPause.isPaused);
  add('keelson_controller_failing', "Whether the controllers' process keeps failing.", () => host?.isFailing);
  add('keelson_controller_skipped_objects', 'Objects that a controller skips.', () => host?.failures?.skipped.length);
  add('keelson_controller_restarts_total', "Failures of the controllers' process.", () => host?.failures?.restarts);
  add(
    'keelson_controller_backlog_bytes',
    "Size of the changes that wait for the controllers' process.",
    () => host?.backlogBytes,
  );
}
