/** The two lengths of the reference trial. */

export interface Plan {
  /** Runs `start --single`, and kills no broker. */
  readonly isSingle?: boolean;
  /** Variables of the ringwatch processes. */
  readonly env: Readonly<Record<string, string>>;
  readonly exporterFlags: readonly string[];
  readonly scrapeSeconds: number;
  /** Settings of Prometheus' remote write queue. */
  readonly queue: Readonly<Record<string, string>>;
  /** The pause between two rounds of compared queries. */
  readonly queryPauseMs: number;
  /** The trial fails if one step of the scenario takes longer. */
  readonly stepMsMax: number;
  /** The built-in alerts that must fire after the kill before the trial ends. */
  readonly alertsAfterKill: readonly string[];
  /** The alerts of the synthetic machines that must fire. Their other alerts may still be pending. */
  readonly firingHostAlerts: readonly string[];
}

/** Every default: windows of 10 minutes and a retained log of 15 minutes. */
export const FULL: Plan = {
  env: {},
  exporterFlags: [],
  scrapeSeconds: 15,
  queue: {},
  queryPauseMs: 15_000,
  stepMsMax: 15 * 60_000,
  alertsAfterKill: ['RingwatchBrokerDown'],
  firingHostAlerts: ['HostOffline', 'HostDiskNearlyFull', 'HostMemoryLow'],
};

/** The short form scrapes more often, so it uses fewer collectors to keep a similar rate of samples. */
const COLLECTORS = ['cpu', 'filesystem', 'loadavg', 'meminfo', 'netdev', 'stat', 'uname'];

export const SHORT: Plan = {
  env: {
    RINGWATCH_HISTORY_WINDOW_SECONDS: '5',
    RINGWATCH_RETAINED_MS: '20000',
    // A replica whose flush lags further behind must copy its history, and has partial results meanwhile.
    RINGWATCH_TRIM_DELAY_MS: '15000',
  },
  exporterFlags: ['disable-defaults', ...COLLECTORS].map((name) => `--collector.${name}`),
  scrapeSeconds: 4,
  queue: { batch_send_deadline: '500ms', max_backoff: '500ms' },
  queryPauseMs: 5_000,
  stepMsMax: 120_000,
  alertsAfterKill: [],
  firingHostAlerts: ['HostOffline'],
};
