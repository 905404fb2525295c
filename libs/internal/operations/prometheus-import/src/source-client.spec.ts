import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SourceClient } from './source-client.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-source-'));

test.each([folder, ' /absent/data', './data', '../data', '.', '~/data', 'C:\\data', 'file:///data'])(
  'a path is refused before any request (%#)',
  (path) => {
    expect(() => new SourceClient(path, undefined)).toThrow('needs a running Prometheus');
  },
);

test.each(['prometheus', 'prometheus:9090', 'example.com/prometheus', '[::1]:9090'])(
  '%s is an address',
  (address) => {
    expect(new SourceClient(address, undefined).url).toBe(`http://${address}`);
  },
);
