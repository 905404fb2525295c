import { arch, hostname, platform } from 'node:os';
import { OPTIONAL_SOURCES } from '@ringwatch/host-collector';
import { checkHostId, checkLabels, DEFAULT_LIMITS } from '@ringwatch/metrics';
import {
  commonFields,
  configFileFields,
  consulTokenFields,
  durationMsField,
  hostPortField,
  urlsField,
} from '@ringwatch/service';
import { z } from 'zod';
import { scrapeFields } from './scraping/scrape-fields.ts';

const MIB = 1024 * 1024;
const labelPair = z.string().superRefine((pair, { addIssue }) => {
  const [name, value] = splitPair(pair);
  if (name === '' || value === '') addIssue('expected name=value');
  const fault = checkLabels({ [name]: value }, DEFAULT_LIMITS);
  if (fault !== undefined) addIssue(fault.detail);
});

/** The agent's configuration. */
export const agentConfig = z.object({
  ...configFileFields(),
  ...commonFields({ httpPort: 7401 }),
  brokers: z.array(hostPortField()).min(1).max(64).optional().meta({
    description: 'gRPC addresses of the brokers, host:port',
    defaultText: 'discovered through Consul, otherwise 127.0.0.1:7102',
  }),
  directWrites: z
    .boolean()
    .default(true)
    .describe("Use the brokers' advertised addresses, if reachable, for failover and to reach leaders"),
  tokenFile: z
    .string()
    .min(1)
    .optional()
    .describe('File with a token for the brokers; an alternative to --certificates'),
  authority: z.string().min(1).optional().meta({
    description: 'With --token-file: the ca.pem used to verify broker certificates',
    defaultText: 'the system CAs',
  }),
  proxyFile: z.string().min(1).optional().meta({
    description: 'File with the URL of an HTTP proxy for the connections to the brokers',
    defaultText: 'direct connections',
  }),
  consulUrl: urlsField(
    ['http', 'https'],
    'URL of Consul, or of config-sync with embedded Consul, for discovering brokers and scrape targets',
  ),
  ...consulTokenFields(),
  hostId: z
    .string()
    .refine((id) => checkHostId(id, DEFAULT_LIMITS) === undefined, 'not a valid host id')
    .default(() => hostname())
    .meta({ description: 'Host id under which this machine reports', defaultText: 'the host name' }),
  label: z
    .array(labelPair)
    .max(DEFAULT_LIMITS.labelsPerReportMax - 2)
    .refine(
      (pairs) => new Set(pairs.map((pair) => splitPair(pair)[0])).size === pairs.length,
      'duplicate label name',
    )
    .default([])
    .meta({ description: 'Label of this machine, name=value', fileForm: 'mapping' }),
  retireOnStop: z
    .boolean()
    .default(false)
    .describe('Retire this host on SIGTERM or SIGINT, so that an ephemeral machine raises no HostOffline'),
  retireRemovedNodes: labelPair
    .optional()
    .describe(
      'In a pod: retire the offline hosts with this label, name=value, that are not Kubernetes nodes',
    ),
  interface: z
    .array(z.string().min(1).max(64))
    .max(64)
    .default([])
    .describe('Additional network interface to report, such as a virtual one; wg* matches a prefix'),
  networkFilesystems: z
    .boolean()
    .default(false)
    .describe('Also measure the space of network and FUSE file systems (nfs, cifs, ceph, fuse)'),
  hostRoot: z
    .string()
    .min(1)
    .default('/')
    .describe("Folder at which the machine's root file system is mounted, for an agent in a container"),
  textfileDir: z
    .string()
    .min(1)
    .optional()
    .describe('Folder of *.prom files (Prometheus text format) whose series are added to the reports'),
  dockerSocket: z.string().min(1).optional().meta({
    description: "Socket of the Docker Engine API, for containers' names; access to it is equivalent to root",
    defaultText: 'no socket is used',
  }),
  disableSource: z
    .array(z.enum(OPTIONAL_SOURCES))
    .default([])
    .describe(`Source of metrics to turn off: ${OPTIONAL_SOURCES.join(', ')}`),
  intervalMs: durationMsField(1_000, 'Interval between measurements', { minMs: 100, maxMs: 3_600_000 }),
  ...scrapeFields(),
  demo: z
    .number()
    .int()
    .min(0)
    .max(10_000)
    .default(0)
    .describe('Number of synthetic hosts to report in addition to this machine'),
  demoHistoryMs: durationMsField(DEFAULT_LIMITS.pastMaxMs, 'Length of the history of new synthetic hosts', {
    minMs: 0,
    maxMs: DEFAULT_LIMITS.pastMaxMs,
  }),
  dataDir: z.string().min(1).default('.ringwatch/agent').describe('Folder for the disk buffers'),
  bufferBytesMax: z
    .number()
    .int()
    .min(MIB)
    .default(64 * MIB)
    .describe('Maximum bytes on disk of unsent reports, and again of unsent samples; the oldest are dropped'),
  bufferAgeMaxMs: durationMsField(DEFAULT_LIMITS.pastMaxMs, 'Age at which buffered data is dropped', {
    minMs: 1_000,
  }),
});

export type AgentConfig = z.output<typeof agentConfig>;

/** Merges `name=value` pairs over the machine's detected labels. */
export function labelsOf(
  pairs: readonly string[],
  own: Readonly<Record<string, string>>,
): Record<string, string> {
  return { ...own, ...Object.fromEntries(pairs.map(splitPair)) };
}

/** The labels that the agent detects. */
export function detectLabels(): Record<string, string> {
  return { os: platform(), arch: arch() };
}

/** Returns the reason for which the agent, or a broker with the default limits, would refuse these labels. */
export function findLabelProblem(pairs: readonly string[]): string | undefined {
  const fault = checkLabels(labelsOf(pairs, detectLabels()), DEFAULT_LIMITS);
  return fault?.detail ?? agentConfig.shape.label.safeParse(pairs).error?.issues[0]?.message;
}

/** Splits `name=value` at the first equals sign. */
function splitPair(pair: string): [name: string, value: string] {
  const cut = pair.indexOf('=');
  return cut < 0 ? ['', ''] : [pair.slice(0, cut), pair.slice(cut + 1)];
}
