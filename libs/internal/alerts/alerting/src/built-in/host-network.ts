/** Rules about the links and the network stack of a machine. */
import { MEASURE_BY_ID } from '@ringwatch/host-measures';
import { COUNT, INSTANCE, MINUTE, PERCENT, type Definition, type SubjectHold } from './definition.ts';
import { exporterExpr, machineExpr, type MachineCondition } from './machine-expr.ts';

const INTERFACE = `Interface {{ $labels.device }} of ${INSTANCE}`;

function interfaceExpr(metric: string, write: MachineCondition['write']): string {
  return machineExpr({ metric, devices: MEASURE_BY_ID.network.exporter.matchers, write });
}

/** The share of bad packets in either direction. The minimum rate keeps an idle interface quiet. */
function badPacketsExpr(kind: 'errs' | 'drop', perSecondMin: number, shareMin: number): string {
  return interfaceExpr(`network_receive_${kind}_total`, ({ rate }) => {
    const shares = ['receive', 'transmit'].map((direction) => {
      const bad = rate(`network_${direction}_${kind}_total`);
      const good = rate(`network_${direction}_packets_total`);
      // This equals bad / (bad + good), but selects fewer series.
      return `1 / (1 + ${good} / (${bad} > ${perSecondMin})) > ${shareMin}`;
    });
    return shares.join(' or ');
  });
}

const WHILE_DOWN: SubjectHold = {
  expression: interfaceExpr('network_up', ({ select }) => `${select('network_up')} == 0`),
};

export const LINK_FAILURES: readonly Definition[] = [
  {
    name: 'HostLinkFlapping',
    expression: interfaceExpr('network_up', ({ select }) => `changes(${select('network_up')}[10m]) >= 4`),
    forMs: 0,
    severity: 'warning',
    summary: `${INTERFACE} has gone down or up ${COUNT} times in 10 minutes`,
    description: 'Connections are interrupted. Check the cable, the port of the switch, and `dmesg`.',
    host: { chart: 'network-errors', subjectHolds: [WHILE_DOWN] },
  },
  {
    name: 'HostBondDegraded',
    expression: exporterExpr(({ select }) => `${select('bonding_slaves')} - ${select('bonding_active')} > 0`),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `Bond {{ $labels.master }} of ${INSTANCE} lacks ${COUNT} of its links`,
    description:
      'The bond has lost bandwidth or redundancy. Its file in /proc/net/bonding names the link. Check the ' +
      'cable and the port of the switch.',
    host: { chart: 'network' },
  },
];

export const NETWORK_LOAD: readonly Definition[] = [
  {
    name: 'HostPacketErrorsHigh',
    expression: badPacketsExpr('errs', 0.1, 0.01),
    forMs: 10 * MINUTE,
    severity: 'warning',
    summary: `${INTERFACE} has errors in ${PERCENT} of its packets`,
    description: 'Check the cable, the duplex setting and the MTU. `ethtool -S` has the kinds of errors.',
    host: { chart: 'network-errors', subjectHolds: [WHILE_DOWN] },
  },
  {
    name: 'HostPacketDropsHigh',
    // A healthy interface drops a few packets of unknown protocols and VLANs.
    expression: badPacketsExpr('drop', 20, 0.02),
    forMs: 10 * MINUTE,
    severity: 'warning',
    summary: `${INTERFACE} drops ${PERCENT} of its packets`,
    description:
      'A queue overflows, or the packets belong to an unknown VLAN or protocol. `ethtool -S` has the ' +
      'causes, and `ethtool -G` enlarges the queues.',
    host: { chart: 'network-errors' },
  },
  {
    name: 'HostLinkSaturated',
    expression: interfaceExpr('network_receive_bytes_total', ({ select, rate }) => {
      const speed = `(${select('network_speed_bytes')} > 0)`;
      const directions = ['receive', 'transmit'].map((direction) => rate(`network_${direction}_bytes_total`));
      // A virtual interface may state a speed that it far exceeds.
      return directions.map((bytes) => `${bytes} / ${speed} > 0.9 < 1.1`).join(' or ');
    }),
    forMs: 15 * MINUTE,
    severity: 'warning',
    summary: `${INTERFACE} uses ${PERCENT} of its bandwidth`,
    description: 'Packets queue or are dropped. Reduce the traffic, or use a faster link.',
    host: { chart: 'network' },
  },
  {
    name: 'HostConntrackNearlyFull',
    expression: machineExpr({
      metric: 'nf_conntrack_entries',
      write: ({ select }) =>
        `${select('nf_conntrack_entries')} / (${select('nf_conntrack_entries_limit')} > 0) > 0.8`,
    }),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `The connection tracking table of ${INSTANCE} is ${PERCENT} full`,
    description:
      'The kernel drops new connections when the table is full. Find their source with `conntrack -L`, or ' +
      'raise the sysctl `net.netfilter.nf_conntrack_max`.',
    host: { chart: 'conntrack' },
  },
  {
    name: 'HostListenQueueOverflowing',
    expression: machineExpr({
      metric: 'netstat_TcpExt_ListenOverflows',
      write: ({ rate }) => `${rate('netstat_TcpExt_ListenOverflows')} > 1`,
    }),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} drops ${COUNT} TCP connections per second at a full accept queue`,
    description:
      'A server accepts connections too slowly. `ss -lnt` shows its full queue. Add workers, or raise its ' +
      'backlog and the sysctl `net.core.somaxconn`.',
    host: { chart: 'network-errors' },
  },
  {
    name: 'HostUdpBufferOverflowing',
    expression: machineExpr({
      metric: 'netstat_Udp_RcvbufErrors',
      write: ({ rate }) => `${rate('netstat_Udp_RcvbufErrors')} > 10`,
    }),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `Host ${INSTANCE} drops ${COUNT} UDP datagrams per second at a full receive buffer`,
    description:
      'A program reads its socket too slowly. `ss -lunmp` shows the drops of each socket. Enlarge its ' +
      'buffer and the sysctl `net.core.rmem_max`.',
    host: { chart: 'network-errors' },
  },
];
