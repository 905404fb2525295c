/** Small overlays. They are in the browser's top layer, so a panel does not clip them. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useState } from 'preact/hooks';

interface PopoverProps {
  readonly id: string;
  readonly label: string;
  /** Renders the content, which is mounted only while the popover is open. */
  children(): ComponentChildren;
}

/** Places a popover below an area of the window, or above it if there is more space. */
export function placePopover(popover: HTMLElement | null, { left, top, bottom }: DOMRect): void {
  const isBelow = top < innerHeight / 2;
  popover?.style.setProperty('--left', `${left}px`);
  popover?.style.setProperty('top', isBelow ? `${bottom}px` : 'auto');
  popover?.style.setProperty('bottom', isBelow ? 'auto' : `${innerHeight - top}px`);
}

export function Popover({ id, label, children }: PopoverProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <div
      id={id}
      class="card board-popover"
      popover="auto"
      role="group"
      aria-label={label}
      tabIndex={0}
      onToggle={({ newState }) => setOpen(newState === 'open')}
    >
      {isOpen && children()}
    </div>
  );
}

interface PopoverButtonProps extends Omit<PopoverProps, 'id'> {
  readonly class: string;
  /** The content of the button. */
  readonly face: ComponentChildren;
}

export function PopoverButton({ class: className, face, label, children }: PopoverButtonProps): JSX.Element {
  const id = useId();
  return (
    <>
      <button
        type="button"
        class={className}
        title={label}
        popovertarget={id}
        onClick={({ currentTarget }) =>
          placePopover(document.getElementById(id), currentTarget.getBoundingClientRect())
        }
      >
        {face}
      </button>
      <Popover id={id} label={label}>
        {children}
      </Popover>
    </>
  );
}
