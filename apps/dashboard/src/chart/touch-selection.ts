import type uPlot from 'uplot';

/** A shorter movement of a finger is a tap. */
const DRAG_MIN_PIXELS = 20;

/** Lets a horizontal drag of a finger select a range. uPlot handles only the mouse. */
export function selectByTouch(chart: uPlot): void {
  const { over } = chart;
  let from = 0;
  const onPointer = ({ pointerType, type, offsetX }: PointerEvent): void => {
    if (pointerType !== 'touch') return;
    const to = Math.max(0, Math.min(over.clientWidth, offsetX));
    if (type === 'pointerdown') from = to;
    const distance = type === 'pointercancel' ? 0 : Math.abs(to - from);
    const width = distance < DRAG_MIN_PIXELS ? 0 : distance;
    chart.setSelect(
      { left: Math.min(from, to), top: 0, width, height: over.clientHeight },
      type === 'pointerup',
    );
  };
  for (const type of ['pointerdown', 'pointermove', 'pointerup', 'pointercancel'] as const)
    over.addEventListener(type, onPointer);
}
