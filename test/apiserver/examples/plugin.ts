// apiserver/admission/plugins/shallow-water.ts, and one line in apiserver/admission/plugins.ts
import { changeOf } from '../../../apiserver/admission/object-of.ts';
import type { AdmissionPlugin } from '../../../apiserver/admission/plugin.ts';
import { refused } from '../../../apiserver/admission/refusal.ts';
import type { Berth } from './kind.ts';

/** Rejects a berth that is shallower than two metres. */
export const shallowWater: AdmissionPlugin = {
  name: 'ShallowWater',
  async validate(request) {
    const change = changeOf<Berth>(request, 'berths.acme.io');
    if (change !== undefined && (change.object.spec.depth ?? 0) < 2) throw refused(request, 'the water is too shallow');
  },
};
