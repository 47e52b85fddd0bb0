// workloads/controllers/acme/mooring.ts, and one line each in workloads/names.ts and workloads/records.ts
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';
import { berth } from './kind.ts';

/** Gives every empty berth a ship. Called after each change and failure, never twice at once for one berth. */
export const mooringController = defineController({
  name: 'mooring',
  component: 'mooring-controller',
  watches: [each(berth)],
  async reconcile({ namespace, name }, tools) {
    const seen = tools.get(berth, namespace, name);
    if (seen === undefined || seen.status.ship !== undefined) return;
    const moor = ({ status }: typeof seen): void => {
      status.ship = `ship-${tools.random.between(1, 99)}`;
    };
    await tools.update(berth, seen, moor, { subresource: 'status' });
  },
});
