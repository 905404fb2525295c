import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { CLUSTER, DASHBOARDS, EXPLORE, FLEET, navigate, TOP } from '../route.ts';
import { withCarriedTime } from './carried-time.ts';
import { isTyping } from './keys.ts';
import { lazyPart } from './lazy-view.tsx';

const ShortcutList = lazyPart(async () => (await import('./shortcut-list.tsx')).ShortcutList);

const shown = signal(false);

export function openShortcuts(): void {
  shown.value = true;
}

/** The list of shortcuts, and the keys that work on every page. */
export function ShortcutsDialog(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const open = shown.value;
  useEffect(() => {
    if (open) dialog.current?.showModal();
    else dialog.current?.close();
  }, [open]);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (isTyping(event)) return;
      if (event.key === '?') openShortcuts();
      if (event.key === 'f' || event.key === 'F') navigate(withCarriedTime(FLEET));
      if (event.key === 't' || event.key === 'T') navigate(withCarriedTime(TOP));
      if (event.key === 'e' || event.key === 'E') navigate(withCarriedTime(EXPLORE));
      if (event.key === 'd' || event.key === 'D') navigate(withCarriedTime(DASHBOARDS));
      if (event.key === 'b' || event.key === 'B') navigate(CLUSTER);
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, []);
  return (
    <dialog
      ref={dialog}
      class="card"
      aria-labelledby="shortcuts-title"
      onClose={() => void (shown.value = false)}
    >
      <h2 id="shortcuts-title">Keyboard and mouse</h2>
      {open && <ShortcutList />}
      <form method="dialog">
        <button type="submit" class="button">
          Close
        </button>
      </form>
    </dialog>
  );
}
