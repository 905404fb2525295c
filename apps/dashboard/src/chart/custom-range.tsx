import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { formatInstant, parseInstant } from '../format/instant.ts';
import { timeZone } from '../format/time-zone.ts';
import type { TimeSpan } from '../route.ts';
import { freeze } from './chart-time.ts';

export interface CustomRangeProps {
  /** True while the charts show a custom range. */
  readonly chosen: boolean;
  readonly span: () => TimeSpan;
}

/** A button that opens a dialog for a custom time range and pauses the charts at it. */
export function CustomRange({ chosen, span }: CustomRangeProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const form = useRef<HTMLFormElement>(null);
  const fields = (): HTMLInputElement[] => [...(form.current?.querySelectorAll('input') ?? [])];
  const open = (): void => {
    const { start, end } = span();
    for (const [i, field] of fields().entries()) field.value = fieldText(i === 0 ? start : end);
    dialog.current?.showModal();
  };
  const check = (): void => {
    const [from, to] = fields();
    to?.setCustomValidity(from && from.value < to.value ? '' : 'The end must be after the start.');
  };
  const show = (event: Event): void => {
    event.preventDefault();
    const [start = 0, end = 0] = fields().map(({ value }) => parseInstant(value));
    dialog.current?.close();
    freeze({ start, end });
  };
  return (
    <>
      <button type="button" class="button" aria-haspopup="dialog" aria-pressed={chosen} onClick={open}>
        Other …
      </button>
      <dialog ref={dialog} class="card" aria-labelledby="range-title">
        <h2 id="range-title">Custom time range</h2>
        <p class="muted">Times are in {timeZone.value === 'utc' ? 'UTC' : 'your local time zone'}.</p>
        <form ref={form} onInput={check} onSubmit={show}>
          <div class="dialog-fields">
            {['From', 'To'].map((name) => (
              <label key={name} class="field">
                <span>{name}</span>
                <input type="datetime-local" step="1" required />
              </label>
            ))}
          </div>
          <div class="dialog-buttons">
            <button type="button" class="button" onClick={() => dialog.current?.close()}>
              Cancel
            </button>
            <button type="submit" class="button primary">
              Show
            </button>
          </div>
        </form>
      </dialog>
    </>
  );
}

/** Formats a time for a datetime-local input (`2026-11-29T06:32:08`), in the chosen time zone. */
function fieldText(seconds: number): string {
  return formatInstant(seconds).replace(' ', 'T');
}
