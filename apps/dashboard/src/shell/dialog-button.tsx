import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useDiscardGuard } from './unsaved-input.ts';
import './dialog-button.css';

export interface DialogButtonProps {
  /** The text of the button, and the heading of the dialog. */
  readonly title: string;
  /** Replaces the button's text. */
  readonly icon?: JSX.Element;
  /** An open dialog stays open, with its input. */
  readonly hidesButton?: boolean;
  /** Renders the content, which is mounted only while the dialog is open. */
  readonly children: (close: () => void) => ComponentChildren;
}

/** A button that opens a wide modal dialog. */
export function DialogButton({ title, icon, hidesButton, children }: DialogButtonProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        class={icon ? 'quiet' : 'button'}
        title={icon && title}
        aria-label={icon && title}
        aria-haspopup="dialog"
        style={hidesButton ? { display: 'none' } : undefined}
        onClick={() => setOpen(true)}
      >
        {icon ?? title}
      </button>
      {isOpen && (
        <WideDialog title={title} onClose={() => setOpen(false)}>
          {children}
        </WideDialog>
      )}
    </>
  );
}

export interface WideDialogProps extends Pick<DialogButtonProps, 'title' | 'children'> {
  readonly onClose: () => void;
}

/** A modal dialog that opens when it is mounted. */
export function WideDialog({ title, children, onClose }: WideDialogProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const dismiss = useDiscardGuard(dialog);
  const close = (): void => dialog.current?.close();
  return (
    <dialog ref={dialog} class="card wide-dialog" aria-label={title} onClose={onClose}>
      <div class="dialog-head">
        <h2>{title}</h2>
        <button type="button" class="icon-button" aria-label="Close" onClick={dismiss}>
          ×
        </button>
      </div>
      {children(close)}
    </dialog>
  );
}
