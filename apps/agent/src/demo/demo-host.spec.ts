import { describe, expect, test } from 'vitest';
import { checkHostId, DEFAULT_LIMITS, isCounter, schemaOf, checkSchemaKeys } from '@ringwatch/metrics';
import { DemoHost } from './demo-host.ts';

describe('a synthetic host', () => {
  test('is determined by its number', () => {
    const run = (number: number): unknown => {
      const host = new DemoHost(number);
      for (let i = 0; i < 50; i++) host.advance(1);
      return [host.id, host.labels, [...host.advance(1)]];
    };
    expect(run(3)).toEqual(run(3));
    expect(run(3)).not.toEqual(run(4));
  });

  test('is labelled synthetic, and its id and series keys are accepted as they are', () => {
    const host = new DemoHost(1);
    expect(host.labels['synthetic']).toBe('true');
    expect(checkHostId(host.id, DEFAULT_LIMITS)).toBeUndefined();
    const { keys } = schemaOf([...host.advance(1).keys()]);
    expect(() => checkSchemaKeys(keys, DEFAULT_LIMITS)).not.toThrow();
  });

  test('has kernel granularity: integer counters, hundredths of seconds, sectors, KiB', () => {
    for (const number of [1, 2, 3, 17]) {
      const host = new DemoHost(number);
      for (let i = 0; i < 200; i++) {
        for (const [key, value] of host.advance(0.937 + (i % 7) * 0.02)) {
          const decimals = /^(cpu_seconds|load)/.test(key) ? 2 : 0;
          expect(Number(value.toFixed(decimals))).toBe(value);
          if (key.startsWith('disk_')) expect(value % 512).toBe(0);
          if (key.startsWith('memory_')) expect(value % 1024).toBe(0);
        }
      }
    }
  });

  test('counters never fall, gauges stay plausible, and CPU time adds up to the time that passed', () => {
    for (const number of [1, 2, 3, 17]) {
      const host = new DemoHost(number);
      let before = host.advance(1);
      for (let i = 0; i < 500; i++) {
        const values = host.advance(1);
        const entries = [...values];
        expect(entries.filter(([, value]) => !Number.isFinite(value))).toEqual([]);
        expect(entries.filter(([key, value]) => isCounter(key) && value < (before.get(key) ?? 0))).toEqual(
          [],
        );
        before = values;
      }
      const cpuSeconds = [...before]
        .filter(([key]) => key.includes('cpu="0"'))
        .reduce((sum, [, value]) => sum + value, 0);
      expect(cpuSeconds).toBeCloseTo(501, 6);
      const available = before.get('memory_available_bytes') ?? -1;
      expect(available).toBeGreaterThan(0);
      expect(available).toBeLessThan(before.get('memory_total_bytes') ?? 0);
    }
  });
});

describe('the incidents of a demo', () => {
  const DATA = 'bytes{fstype="ext4",mountpoint="/data"}';

  test.each([
    [6, 'cpu_seconds_total{cpu="0",mode="idle"}', 'cpu_seconds_total{cpu="0",mode="user"}'],
    [7, `filesystem_available_${DATA}`, `filesystem_size_${DATA}`],
    [8, 'memory_available_bytes', 'memory_total_bytes'],
  ])('host %i lacks %s on both sides of the start, but not a day earlier', (number, part, whole) => {
    const shareAfter = (host: DemoHost, seconds: number): number => {
      const values = host.advance(seconds);
      return Number(values.get(part)) / Number(values.get(whole));
    };
    expect(shareAfter(new DemoHost(number), 1)).toBeLessThan(0.1);
    expect(shareAfter(new DemoHost(number, 'backwards'), 1)).toBeLessThan(0.1);
    expect(shareAfter(new DemoHost(number, 'backwards'), 86_400)).toBeGreaterThan(0.2);
  });

  test('the traffic burst has ended before the start', () => {
    const rateAt = (seconds: number): number =>
      Number(
        new DemoHost(9, 'backwards').advance(seconds).get('network_receive_bytes_total{device="eth0"}'),
      ) / seconds;
    expect([200, 165, 100].map((minutes) => rateAt(minutes * 60) > 1e8)).toEqual([false, true, false]);
  });
});
