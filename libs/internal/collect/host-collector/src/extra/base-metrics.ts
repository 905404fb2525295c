const BASE_NAME = new RegExp(
  `^(${[
    'agent_(cpu_seconds_total|resident_bytes|open_fds)',
    '(cpu_seconds|context_switches|forks)_total',
    'disk_(reads|writes|read_bytes|written_bytes|io_seconds)_total',
    'filesystem_(size|free|available)_bytes',
    'load(1|5|15)',
    'memory_((total|available|free|buffers|cached)_bytes|available_estimated)',
    'network_(receive|transmit)_(bytes|packets|errors|drops)_total',
    'processes_(running|blocked)',
    'swap_(total|free)_bytes',
    'uptime_seconds',
  ].join('|')})(\\{|$)`,
);

/** Text files could use these names before the agent did, and still may. */
const UNRESERVED_NAME = /^(filesystem_(readonly|device_error)|agent_problem)\{|^agent_aliases_off$/;

/** Whether a text file must not have the series. */
export function isReservedSeries(key: string): boolean {
  return BASE_NAME.test(key);
}

/** Whether a series belongs to the base metrics, which the agent keeps when it must omit series. */
export function isBaseSeries(key: string): boolean {
  return BASE_NAME.test(key) || UNRESERVED_NAME.test(key);
}
