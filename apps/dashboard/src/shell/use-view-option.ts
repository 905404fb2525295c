import { useState } from 'preact/hooks';
import { navigate, route } from '../route.ts';

type Choice<T> = readonly [value: T, choose: (value: T, how?: 'replace') => void];

const NONE: readonly string[] = [];

/**
 * Keeps a choice in the URL, so that a link holds it.
 * @param name one that view-options.ts lists. Without a name, the component keeps the choice.
 */
export function useViewOption(name: string | undefined): Choice<readonly string[]> {
  const local = useState(NONE);
  if (name === undefined) return [local[0], (values) => local[1](values)];
  const choose = (values: readonly string[], how?: 'replace'): void => {
    const here = route.peek();
    navigate({ ...here, options: { ...here.options, [name]: values } }, how);
  };
  return [route.value.options?.[name] ?? NONE, choose];
}

/** As {@link useViewOption}, for one text. The URL omits an empty text. */
export function useViewText(name: string | undefined): Choice<string> {
  const [[text = ''], choose] = useViewOption(name);
  return [text, (next, how) => choose(next === '' ? NONE : [next], how)];
}

export function useViewFlag(name: string | undefined): Choice<boolean> {
  const [text, choose] = useViewText(name);
  return [text === 'true', (isOn) => choose(isOn ? 'true' : '')];
}
