import type { ComponentType } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

/** Returns a hook that fetches a component's code on first use. It returns undefined until then. */
export function lazyHook<Props>(
  load: () => Promise<ComponentType<Props>>,
): () => ComponentType<Props> | 'failed' | undefined {
  let component: ComponentType<Props> | undefined;
  return function useLazy() {
    const [outcome, setOutcome] = useState<'loaded' | 'failed'>();
    useLayoutEffect(() => {
      const show = (loaded: ComponentType<Props>): void => {
        component = loaded;
        setOutcome('loaded');
      };
      load().then(show, () => setOutcome('failed'));
    }, []);
    return component ?? (outcome === 'failed' ? outcome : undefined);
  };
}
