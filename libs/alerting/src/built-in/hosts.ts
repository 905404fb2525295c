import { INSTANCE, MINUTE, PERCENT, SECOND, type Definition } from './definition.ts';

export const HOSTS: readonly Definition[] = [
  {
    name: 'HostOffline',
    // Synthetic hosts stop reporting when a demo ends.
    expression: 'up{job="ringwatch", synthetic!="true"} == 0',
    forMs: 30 * SECOND,
    severity: 'critical',
    summary: `Host ${INSTANCE} is offline`,
    description:
      'The host has stopped reporting. Check the machine, its agent and its network. If the host is ' +
      'retired, delete it.',
  },
  {
    name: 'RingwatchTargetDown',
    expression: 'up{job!="ringwatch", job!="ringwatch-system"} == 0',
    forMs: MINUTE,
    severity: 'warning',
    summary: `Target ${INSTANCE} of job {{ $labels.job }} is down`,
    description:
      'Scrapes of the target fail, so rules about its metrics cannot fire. The agent or Prometheus that ' +
      'scrapes it has the cause. Restart the exporter, or remove the target from the scrape configuration.',
  },
];

export const HOST_RESOURCES: readonly Definition[] = [
  {
    name: 'HostDiskNearlyFull',
    expression: 'filesystem_available_bytes / filesystem_size_bytes < 0.1',
    forMs: 2 * MINUTE,
    severity: 'critical',
    summary: `File system {{ $labels.mountpoint }} on ${INSTANCE} has ${PERCENT} of its space available`,
    description: 'Writes fail when the file system is full. Delete files or enlarge it.',
  },
  {
    // The second condition excludes new hosts, whose few samples extrapolate the writes of their startup.
    name: 'HostDiskFullWithinADay',
    expression:
      'filesystem_available_bytes / (-deriv(filesystem_available_bytes[10m]) > 0) < 86400 ' +
      'and filesystem_available_bytes offset 9m',
    forMs: 30 * MINUTE,
    keepFiringForMs: 10 * MINUTE,
    severity: 'warning',
    summary:
      `File system {{ $labels.mountpoint }} on ${INSTANCE} will be full in ` +
      '{{ $value | humanizeDuration }}',
    description:
      'The estimate extrapolates the last 10 minutes. Find the growing files, or enlarge the file system.',
  },
  {
    name: 'HostMemoryLow',
    expression: 'memory_available_bytes / memory_total_bytes < 0.1',
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} has ${PERCENT} of its memory available`,
    description: 'The kernel may soon swap or kill processes. Reduce the load or add memory.',
  },
];
