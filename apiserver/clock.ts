export type { Clock } from '../io/interfaces.ts';
export { every, sleep } from '../io/timers.ts';
