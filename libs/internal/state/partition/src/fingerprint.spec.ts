import { expect, test } from 'vitest';
import { fingerprintOf } from './fingerprint.ts';

test('reports with integer values have distinct fingerprints', () => {
  const count = 400_000;
  const bytes = Buffer.alloc(24);
  const seen = new Set<number>();
  for (let i = 0; i < count; i++) {
    bytes.writeDoubleLE(i % 1_000, 0);
    bytes.writeDoubleLE(Math.floor(i / 1_000), 8);
    bytes.writeDoubleLE((i * 7) % 997, 16);
    seen.add(fingerprintOf(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length, 1));
  }
  expect(seen.size).toBe(count);
});
