/** An agent that stops cleanly first sends the reports and samples that it has buffered. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  BROKER_FLAGS,
  createFolder,
  POLL,
  startExporter,
  startServer,
  type Server,
} from '../program.suite.ts';

const TARGETS = 30;
const STOPS = 3;

async function setUp() {
  const folder = createFolder();
  const exporter = await startExporter('jobs 5\n');
  const groups = Array.from({ length: TARGETS }, (_, i) => ({
    targets: [exporter.address],
    labels: { job: `job-${i}` },
  }));
  writeFileSync(join(folder, 'targets.json'), JSON.stringify(groups));
  const broker = await startServer(
    'broker',
    [...BROKER_FLAGS, '--data-dir=broker', '--partitions=1'],
    folder,
  );
  const flags = ['--http-port=0', '--host-id=web-1', '--data-dir=agent', `--brokers=${broker.grpc}`];
  const scraping = ['--scrape-file=targets.json', '--scrape-interval-ms=500'];
  const startAgent = (): Promise<Server> => startServer('agent', [...flags, ...scraping], folder);
  const waitForScrapes = async (): Promise<void> => {
    const wanted = exporter.countScrapes() + 2 * TARGETS;
    await expect.poll(exporter.countScrapes, POLL).toBeGreaterThan(wanted);
  };
  const listSegments = (buffer: string): string[] => readdirSync(join(folder, 'agent', buffer));
  return { broker, startAgent, waitForScrapes, listSegments };
}

test('each clean stop of an agent whose broker is reachable empties its buffers', async () => {
  const { startAgent, waitForScrapes, listSegments } = await setUp();
  for (let i = 0; i < STOPS; i++) {
    const { program } = await startAgent();
    await waitForScrapes();
    expect(await program.stop()).toBe(0);
    expect(listSegments('sample-buffer')).toEqual([]);
    expect(listSegments('buffer')).toEqual([]);
    expect(program.stdout).not.toContain('stay on disk for the next start');
  }
});

test('an agent without a broker stops cleanly, and warns of the samples that it keeps', async () => {
  const { broker, startAgent, waitForScrapes, listSegments } = await setUp();
  const { program } = await startAgent();
  broker.program.child.kill('SIGKILL');
  await broker.program.ended;
  await waitForScrapes();
  expect(await program.stop()).toBe(0);
  expect(listSegments('sample-buffer')).not.toEqual([]);
  expect(program.stdout).toContain('unsent samples stay on disk');
});
