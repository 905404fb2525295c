import type { Target } from '@ringwatch/replica';

/**
 * Makes a store report a permanent gap for a partition that a recovery restarted empty. The new log cannot
 * reveal that gap, because it was never truncated. Redis keeps its history and lacks only the unflushed data,
 * whose timestamps are unknown.
 * @param restartedAtMs returns the time of the partition's last restart, if it had one.
 */
export function withRestartGap(target: Target, restartedAtMs: () => number | undefined): Target {
  if (target.scope === 'shared') {
    const knownGaps: Target['knownGaps'] = () => {
      const known = target.knownGaps?.();
      const timeMs = restartedAtMs();
      if (timeMs === undefined) return known;
      return { ...known, lostUntil: Math.max(known?.lostUntil ?? 0, timeMs / 1_000) };
    };
    return { ...target, knownGaps };
  }
  return {
    ...target,
    recall: async (logId) => {
      const known = await target.recall(logId);
      const timeMs = restartedAtMs();
      if (timeMs === undefined) return known;
      const mark = known ?? { identity: await target.identity(), flushed: 0, believed: 0 };
      return { ...mark, lostUntil: Math.max(known?.lostUntil ?? 0, timeMs / 1_000) };
    },
  };
}
