import type uPlot from 'uplot';

/** A longer movement selects a range, or scrolls. */
const CLICK_PIXELS_MAX = 8;

/** Calls `onClick` with the time of the point that is nearest to a click or a tap. */
export function watchClicks(chart: uPlot, onClick: (time: number | undefined) => void): void {
  let pressedX = 0;
  chart.over.addEventListener('pointerdown', ({ offsetX }) => {
    pressedX = offsetX;
  });
  chart.over.addEventListener('pointerup', ({ offsetX, button }) => {
    if (button !== 0 || Math.abs(offsetX - pressedX) >= CLICK_PIXELS_MAX) return;
    onClick(chart.data[0][chart.posToIdx(offsetX)]);
  });
  // A tap would also cause mouse events, and so a cursor that never leaves the chart.
  chart.over.addEventListener('touchend', (event) => {
    if (event.cancelable) event.preventDefault();
  });
}
