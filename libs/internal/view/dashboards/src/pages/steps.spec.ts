import { expect, test } from 'vitest';
import { rateWindow, subdivideStep } from './steps.ts';

test.each([
  [10, 1, '60s'],
  [30, 45, '180s'],
  [60, 1, '60s'],
  [60, 20, '120s'],
  [300, 1, '300s'],
  [300, 30, '360s'],
  [900, 30, '900s'],
  [3_600, 60, '3600s'],
  [3_601, 0, '3660s'],
])('a step of %i s and an interval of %i s have the window %s', (step, interval, window) => {
  expect(rateWindow(step, interval)).toBe(window);
});

test('a subdivision divides the step, and is a multiple of its unit', () => {
  expect(subdivideStep(300, 60)).toBe(60);
  expect(subdivideStep(300, 61)).toBe(300);
  expect(subdivideStep(600, 200, 120)).toBe(600);
  expect(subdivideStep(3 * 86_400, 86_400)).toBe(3 * 86_400);
});
