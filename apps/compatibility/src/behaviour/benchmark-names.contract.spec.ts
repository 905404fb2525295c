import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ACCEPTED_BREAKS } from '../accepted-breaks.ts';
import { TESTED_CHECKOUT } from './program.suite.ts';

/** The benchmarks of releases 0.3.0 and 0.4.0. */
const RELEASED = `
  access aged alerts backup beside-etcd block buckets changes chunk churn cluster config consul dashboard
  exporter-page fleet fleet-map hash-ring history idle import ingest live many-hosts memory node-dashboard
  partition past peer-transport push-down query raft raft-core raft-faults recent remote-write scale
  scrape sealing self-reports single start store top wal
`;

test('each released benchmark exists, or is listed as a breaking change', () => {
  const script = join(TESTED_CHECKOUT, 'tools/bench.mjs');
  const usage = execFileSync(process.execPath, [script, '--help'], { encoding: 'utf8' });
  const current = usage.slice(usage.indexOf('one of:')).split(/[\s,]+/);
  const changes = Object.values(ACCEPTED_BREAKS).flatMap((breaks) => breaks.map(({ change = '' }) => change));
  const listed = changes.flatMap(
    (change) => /^`npm run bench` lacks ([^.]*)/.exec(change)?.[1]?.split('`') ?? [],
  );
  const released = RELEASED.trim().split(/\s+/);
  expect(released.filter((name) => !current.includes(name) && !listed.includes(name))).toEqual([]);
});
