/** Event counts of a run. */
export interface ReplicaCounters {
  reports: number;
  outages: number;
  identityChanges: number;
  snapshotInstalls: number;
  trimsBySize: number;
  leaderChanges: number;
  lateReports: number;
  duplicates: number;
  conflicts: number;
  deletions: number;
  seriesDeletions: number;
  refilledReports: number;
  deletedSamples: number;
  clockLeaps: number;
  unreadableLogs: number;
  routeChanges: number;
  roundedReports: number;
  carriedReports: number;
  completeAnswers: number;
  partialAnswers: number;
  resets: number;
  samples: number;
  outdatedGroups: number;
  carriedSamples: number;
  freedSeries: number;
  completeSampleScans: number;
}

export function newCounters(): ReplicaCounters {
  return {
    reports: 0,
    outages: 0,
    identityChanges: 0,
    snapshotInstalls: 0,
    trimsBySize: 0,
    leaderChanges: 0,
    lateReports: 0,
    duplicates: 0,
    conflicts: 0,
    deletions: 0,
    seriesDeletions: 0,
    refilledReports: 0,
    deletedSamples: 0,
    clockLeaps: 0,
    unreadableLogs: 0,
    routeChanges: 0,
    roundedReports: 0,
    carriedReports: 0,
    completeAnswers: 0,
    partialAnswers: 0,
    resets: 0,
    samples: 0,
    outdatedGroups: 0,
    carriedSamples: 0,
    freedSeries: 0,
    completeSampleScans: 0,
  };
}
