/** Keeps the user from losing the input of a dialog's form by accident. */
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

const EDITED = 'data-edited';

/** A form stops counting when it leaves the page, as it does after it is saved. */
export function hasUnsavedInput(within: ParentNode | null = document): boolean {
  return Boolean(within?.querySelector(`form[${EDITED}]`));
}

export function discardUnsavedInput(): void {
  for (const form of document.forms) form.removeAttribute(EDITED);
}

export function mayDiscardInput(within: ParentNode | null = document): boolean {
  return !hasUnsavedInput(within) || confirm('Discard what you entered?');
}

/**
 * Asks before Escape, a reload or the returned function discards an edited form of the dialog.
 * @returns a function that closes the dialog.
 */
export function useDiscardGuard(dialog: RefObject<HTMLDialogElement | null>): () => void {
  const isEdited = (): boolean => hasUnsavedInput(dialog.current);
  const mayClose = (): boolean => mayDiscardInput(dialog.current);
  const dismiss = (): void => {
    if (mayClose()) dialog.current?.close();
  };
  useLayoutEffect(() => {
    const element = dialog.current;
    const unmounted = new AbortController();
    const options = { signal: unmounted.signal };
    const markEdited = ({ target }: Event): void =>
      (target as Element).closest('form:not([role=search])')?.setAttribute(EDITED, '');
    // Browsers close a dialog at a repeated Escape, even if its `cancel` event is prevented.
    const onKeyDown = (event: KeyboardEvent): void => {
      if (event.key !== 'Escape' || event.defaultPrevented || event.isComposing || !isEdited()) return;
      event.preventDefault();
      dismiss();
    };
    const onCancel = (event: Event): void => {
      if (event.target === element && !mayClose()) event.preventDefault();
    };
    const onUnload = (event: Event): void => {
      if (isEdited()) event.preventDefault();
    };
    element?.addEventListener('input', markEdited, options);
    // The query editor inserts pasted text without an `input` event.
    element?.addEventListener('paste', markEdited, { ...options, capture: true });
    element?.addEventListener('keydown', onKeyDown, options);
    element?.addEventListener('cancel', onCancel, options);
    addEventListener('beforeunload', onUnload, options);
    return () => unmounted.abort();
  }, []);
  return dismiss;
}
