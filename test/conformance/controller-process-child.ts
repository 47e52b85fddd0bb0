// A controllers' process whose controller copies the label `want` of ConfigMaps to `data.have`, or fails as it says.
import { configMap } from '../../apiserver/api/core/config-map.ts';
import { defineController } from '../../apiserver/controller-api/record.ts';
import { each } from '../../apiserver/controller-api/watches.ts';
import { serveParent } from '../../server/controllers/child.ts';

const record = defineController({
  name: 'copy',
  watches: [each(configMap)],
  async reconcile({ namespace, name }, tools) {
    // All keys wait here together, so the one that started last is not the one that fails.
    await tools.fresh(configMap);
    const seen = tools.get(configMap, namespace, name);
    const want = seen?.metadata.labels?.['want'];
    if (seen === undefined || want === undefined) return;
    for (const kept = []; want === 'exhaust'; ) kept.push(new Array(100_000).fill(0));
    await tools.update(configMap, seen, (draft) => {
      draft.data = { ...draft.data, have: want };
    });
  },
});

serveParent(() => [{ record }]);
