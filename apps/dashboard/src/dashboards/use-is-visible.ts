import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** A ref for an element, and whether it is on the screen or near it. With `once`, the result stays true. */
export function useIsVisible<T extends HTMLElement>({ once = false } = {}): [RefObject<T | null>, boolean] {
  const element = useRef<T>(null);
  const [isVisible, setVisible] = useState(false);
  useLayoutEffect(() => {
    const onChange = (entries: IntersectionObserverEntry[]): void => {
      const isInside = entries.at(-1)?.isIntersecting ?? false;
      if (isInside || !once) setVisible(isInside);
    };
    const observer = new IntersectionObserver(onChange, { rootMargin: '100px' });
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, isVisible];
}
