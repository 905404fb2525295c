/** Rules about the services, memory and clock of a machine that have failed. */
import { COUNT, INSTANCE, MINUTE, SECOND, type Definition } from './definition.ts';
import { exporterExpr, machineExpr } from './machine-expr.ts';

const UNIT = '{{ $labels.name }}';

const UNIT_HAS_FAILED = machineExpr({
  metric: 'systemd_units',
  write: ({ select }) => `max without (state) (${select('systemd_unit_state', 'state="failed"')} == 1)`,
});
const CLOCK_IS_UNSYNCHRONISED = machineExpr({
  metric: 'timex_sync_status',
  write: ({ select }) => `${select('timex_sync_status')} == 0`,
});

export const HOST_FAILURES: readonly Definition[] = [
  {
    name: 'HostServiceFailed',
    expression: UNIT_HAS_FAILED,
    forMs: 30 * SECOND,
    severity: 'warning',
    summary: `Unit ${UNIT} on ${INSTANCE} has failed`,
    description:
      '`systemctl status UNIT` and `journalctl -u UNIT` show the cause. Restart the unit, or dismiss the ' +
      'failure with `systemctl reset-failed UNIT`.',
    host: { chart: 'units' },
  },
  {
    name: 'HostServiceRestarting',
    expression: machineExpr({
      metric: 'systemd_units',
      write: ({ select }) => {
        const restarts = select('systemd_service_restart_total');
        // The short range ends the alert soon after the last restart.
        return `round(increase(${restarts}[10m])) >= 3 and increase(${restarts}[5m]) > 0`;
      },
    }),
    forMs: 0,
    severity: 'warning',
    summary: `Service ${UNIT} on ${INSTANCE} has restarted ${COUNT} times in 10 minutes`,
    description: 'The service keeps exiting, and systemd restarts it. `journalctl -u UNIT` shows the cause.',
    host: { chart: 'units', subjectHolds: [{ expression: UNIT_HAS_FAILED }] },
  },
  {
    name: 'HostProcessOomKilled',
    expression: machineExpr({
      metric: 'vmstat_oom_kill',
      write: ({ select }) => `increase(${select('vmstat_oom_kill')}[5m]) > 0`,
    }),
    forMs: 0,
    keepFiringForMs: 10 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has killed ${COUNT} process(es) for lack of memory in 5 minutes`,
    description:
      'The machine, a service or a container ran out of memory. `journalctl -k` names the killed process. ' +
      'Reduce its use, or raise its limit.',
    host: { chart: 'oom', consumer: 'peak-memory' },
  },
  {
    name: 'HostMemoryCorrupted',
    expression: machineExpr({
      metric: 'memory_HardwareCorrupted_bytes',
      write: ({ select }) => `${select('memory_HardwareCorrupted_bytes')} > 0`,
    }),
    forMs: 0,
    severity: 'warning',
    summary: `Host ${INSTANCE} has {{ $value | humanize1024 }}B of corrupt memory`,
    description: 'The kernel has retired pages after hardware errors. `dmesg` has them. Replace the module.',
    host: { chart: 'memory' },
  },
  {
    name: 'HostClockUnsynchronised',
    expression: CLOCK_IS_UNSYNCHRONISED,
    forMs: 10 * MINUTE,
    severity: 'warning',
    summary: `The clock of ${INSTANCE} is not synchronised`,
    description:
      'The clock drifts, which misdates samples and logs, and can invalidate certificates. Check the time ' +
      'service and its servers with `timedatectl` or `chronyc tracking`.',
    host: { chart: 'clock' },
  },
  {
    name: 'HostClockOffsetHigh',
    expression: machineExpr({
      metric: 'timex_offset_seconds',
      write: ({ select }) => `abs(${select('timex_offset_seconds')}) > 0.1`,
    }),
    forMs: 10 * MINUTE,
    severity: 'warning',
    summary: `The clock of ${INSTANCE} differs from its time source by {{ $value | humanizeDuration }}`,
    description: 'The time service does not correct the clock. Check its servers and the latency to them.',
    host: { chart: 'clock', subjectHolds: [{ expression: CLOCK_IS_UNSYNCHRONISED }] },
  },
  {
    // RingwatchAgentSourceFailing covers the agent's text files.
    name: 'HostTextFileUnreadable',
    expression: exporterExpr(({ select }) => `${select('textfile_scrape_error')} == 1`),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Node exporter on ${INSTANCE} cannot read a text file`,
    description:
      "Rules about the file's metrics cannot fire. The exporter's log names the file and the line.",
    host: { chart: 'page' },
  },
];
