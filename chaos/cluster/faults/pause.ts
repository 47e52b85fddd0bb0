import { type ClusterFault, described, victim } from './fault.ts';

/** Sends SIGSTOP, then SIGCONT after a time that may exceed an election timeout or a lease's TTL. */
export const pause: ClusterFault = {
  name: 'pause',
  summary: 'SIGSTOP of a member, often the leader, for 1 to 8 seconds, then SIGCONT',
  async inject(scene) {
    const member = victim(scene, 0.6);
    if (member === undefined) return undefined;
    const lastsMs = scene.prng.between(1_000, 8_000);
    member.process.pause();
    return {
      text: `SIGSTOP of ${described(member, scene.leader)} for ${(lastsMs / 1000).toFixed(1)} s`,
      member: member.name,
      lastsMs,
      heal: () => member.process.resume(),
    };
  },
};
