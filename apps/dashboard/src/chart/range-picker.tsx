import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { formatInstant, formatSpan, parseInstant } from '../format/instant.ts';
import { timeZone } from '../format/time-zone.ts';
import type { TimeSpan } from '../route.ts';
import { freeze, frozen, showLast } from './chart-time.ts';
import { isRange, PRESETS, RANGE_FORM, type Range } from './ranges.ts';

export interface RangePickerProps {
  /** The range of the charts while they follow live data. */
  readonly range: Range;
  readonly span: () => TimeSpan;
}

/** A button that names the displayed time, and opens a dialog for a preset, a duration or fixed times. */
export function RangePicker(props: RangePickerProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const text = frozen.value ? formatSpan(frozen.value) : `Last ${props.range}`;
  return (
    <>
      <button
        type="button"
        class="button range-button"
        aria-label={`Time range: ${text}`}
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
      >
        {text}
      </button>
      {isOpen && <RangeDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function RangeDialog({ range, span, onClose }: RangePickerProps & { onClose(): void }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const [{ start, end }] = useState(span);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const choose = (chosen: Range | TimeSpan): void => {
    dialog.current?.close();
    if (typeof chosen === 'string') showLast(chosen);
    else freeze(chosen);
  };
  const submit = (event: Event, read: (fields: HTMLInputElement[]) => Range | TimeSpan): void => {
    event.preventDefault();
    choose(read(fieldsOf(event)));
  };
  return (
    <dialog ref={dialog} class="card range-dialog" aria-label="Time range" onClose={onClose}>
      <div class="dialog-head">
        <h2>Time range</h2>
        <button type="button" class="icon-button" aria-label="Close" onClick={() => dialog.current?.close()}>
          ×
        </button>
      </div>
      <div class="range-presets" role="group" aria-label="Presets">
        {PRESETS.map((preset) => (
          <button
            key={preset}
            type="button"
            class="button"
            aria-pressed={!frozen.value && preset === range}
            onClick={() => choose(preset)}
          >
            {preset}
          </button>
        ))}
      </div>
      <form class="toolbar" onInput={checkDuration} onSubmit={(event) => submit(event, readDuration)}>
        <label class="field">
          <span>Any duration</span>
          <input required autocapitalize="off" placeholder="90m" />
        </label>
        <button type="submit" class="button">
          Follow
        </button>
      </form>
      <form class="toolbar" onInput={checkSpan} onSubmit={(event) => submit(event, readSpan)}>
        {Object.entries({ From: start, To: end }).map(([name, seconds]) => (
          <label key={name} class="field">
            <span>{name}</span>
            <input
              type="datetime-local"
              step="1"
              min="1970-01-02T00:00"
              required
              defaultValue={formatInstant(seconds).replace(' ', 'T')}
            />
          </label>
        ))}
        <button type="submit" class="button">
          Show
        </button>
      </form>
      <p class="muted">Times are in {timeZone.value === 'utc' ? 'UTC' : 'your local time zone'}.</p>
    </dialog>
  );
}

function fieldsOf({ currentTarget }: Event): HTMLInputElement[] {
  return [...(currentTarget as HTMLFormElement).querySelectorAll('input')];
}

function readDuration([field]: HTMLInputElement[]): string {
  return field?.value.replaceAll(' ', '') ?? '';
}

function checkDuration(event: Event): void {
  const fields = fieldsOf(event);
  fields[0]?.setCustomValidity(isRange(readDuration(fields)) ? '' : `Enter ${RANGE_FORM}.`);
}

function readSpan(fields: HTMLInputElement[]): TimeSpan {
  const [start = 0, end = 0] = fields.map(({ value }) => parseInstant(value));
  return { start, end };
}

function checkSpan(event: Event): void {
  const fields = fieldsOf(event);
  const { start, end } = readSpan(fields);
  fields[1]?.setCustomValidity(start < end ? '' : 'The end must be after the start.');
}
