import { expect, test, vi } from 'vitest';
import { FleetPainter, type FleetPicture } from './fleet-painter.ts';
import { fleetMetric } from './fleet-metrics.ts';

vi.stubGlobal('document', { createElement: () => ({ getContext: () => null }) });

/** Paints the card of a host that has been offline for 14 minutes, and returns the height of each text. */
function paintCard(width: number): Record<string, number> {
  const heights: Record<string, number> = {};
  const state = {
    font: '',
    measureText: (text: string) => ({ width: 0.55 * text.length * Number(/(\d+)px/.exec(state.font)?.[1]) }),
    fillText: (text: string, _x: number, y: number) => (heights[text] = y),
  };
  const context = new Proxy(state, { get: (own, name) => Reflect.get(own, name) ?? (() => undefined) });
  const grid = {
    box: { x: 0, y: 0, width, height: 96 },
    cells: 1,
    columns: 1,
    rows: 1,
    gap: 0,
    detail: 'card',
  };
  const picture = {
    layout: { grids: [{ first: 0, grid }] },
    hosts: [{ id: 'a', labels: {}, seenAtMs: 1, trail: [] }],
    metric: fleetMetric('cpu'),
    palette: {},
    nowMs: 14 * 60_000 + 1,
    statusOf: () => 'offline',
    alertOf: () => undefined,
  };
  new FleetPainter().paint(
    context as unknown as CanvasRenderingContext2D,
    picture as unknown as FleetPicture,
  );
  return heights;
}

test('the age of an offline host has a line of its own if it does not fit beside the status', () => {
  const wide = paintCard(230);
  expect(wide['14 min']).toBe(wide['offline']);
  const narrow = paintCard(110);
  expect(narrow['14 min']).toBeLessThan(Number(narrow['offline']) - 21);
});
