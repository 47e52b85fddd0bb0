import {
  horizontalPodAutoscaler as autoscalerShape,
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerStatus,
} from '../../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v2.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';

/** One evaluation of an autoscaler, which collects its new status. */
export class Sync {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly tools: Tools;
  readonly status: HorizontalPodAutoscalerStatus;
  /** On the monotonic clock. */
  readonly nowMs: number;

  constructor(autoscaler: HorizontalPodAutoscaler, tools: Tools) {
    this.autoscaler = autoscaler;
    this.tools = tools;
    this.status = structuredClone(autoscaler.status);
    this.nowMs = tools.clock.nowMs();
  }

  condition(type: ConditionType, isTrue: boolean, reason: string, message: string): void {
    const conditions = this.status.conditions ?? [];
    const before = conditions.find((condition) => condition.type === type);
    const status = isTrue ? 'True' : 'False';
    const lastTransitionTime =
      before?.status === status ? before.lastTransitionTime : timestamp(this.tools.clock.wallMs());
    const next = { type, status, lastTransitionTime, reason, message };
    this.status.conditions =
      before === undefined ? [...conditions, next] : conditions.map((each) => (each === before ? next : each));
  }

  removeCondition(type: ConditionType): void {
    this.status.conditions &&= this.status.conditions.filter((condition) => condition.type !== type);
  }

  event(type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.tools.event(this.autoscaler, { type, reason, message });
  }

  async save(): Promise<void> {
    const { autoscaler, status, tools } = this;
    if (same(status, autoscaler.status)) return;
    const change = (draft: HorizontalPodAutoscaler): void => void (draft.status = status);
    await tools.update<HorizontalPodAutoscaler>(autoscalerShape, autoscaler, change, { subresource: 'status' });
  }
}

type ConditionType = 'AbleToScale' | 'ScalingActive' | 'ScalingLimited' | 'ScaledToZero';
