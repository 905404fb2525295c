/**
 * The light, dark or system theme. Colours are CSS custom properties, which canvases also read, so theme.css
 * alone defines the appearance.
 */
import { computed, effect, signal } from '@preact/signals';
import { readChoice, storeChoice } from './stored-choice.ts';

export type ThemeChoice = 'system' | 'light' | 'dark';

const STORAGE_KEY = 'ringwatch-theme';

/** The viewer's choice, stored in this browser. */
export const themeChoice = signal<ThemeChoice>('system');
const systemDark = signal(true);
const theme = computed(() => {
  if (themeChoice.value !== 'system') return themeChoice.value;
  return systemDark.value ? 'dark' : 'light';
});

/** The colours for canvases. It is a new object whenever the theme changes. */
export interface Palette {
  readonly theme: 'light' | 'dark';
  readonly text: string;
  readonly muted: string;
  readonly surface: string;
  readonly grid: string;
  readonly accent: string;
  readonly hatch: string;
  readonly noValue: string;
  /** The outline and background colours for offline hosts. */
  readonly bad: string;
  readonly badGround: string;
  /** The background and text colours of a cell that has reached a threshold. */
  readonly severities: Readonly<Record<'warning' | 'critical', { ground: string; ink: string }>>;
  /** Series colours that colour-blind viewers can distinguish (Okabe and Ito, adjusted to the background). */
  readonly series: readonly string[];
}

const SERIES_COLOURS = 12;

export const palette = signal<Palette>(readPalette('dark'));

/** Applies the theme and follows the system's. Called once at the start. */
export function followTheme(): void {
  const media = matchMedia('(prefers-color-scheme: dark)');
  systemDark.value = media.matches;
  media.addEventListener('change', (event) => void (systemDark.value = event.matches));
  const stored = readChoice(STORAGE_KEY);
  if (stored === 'light' || stored === 'dark') themeChoice.value = stored;
  effect(() => {
    document.documentElement.dataset['theme'] = theme.value;
    palette.value = readPalette(theme.value);
  });
}

/** Chooses a theme and remembers it where the browser allows. */
export function chooseTheme(choice: ThemeChoice): void {
  themeChoice.value = choice;
  storeChoice(STORAGE_KEY, choice);
}

function readPalette(of: 'light' | 'dark'): Palette {
  const style = typeof document === 'undefined' ? undefined : getComputedStyle(document.documentElement);
  const read = (name: string): string => style?.getPropertyValue(name).trim() || '#888';
  return {
    theme: of,
    text: read('--text'),
    muted: read('--muted'),
    surface: read('--surface'),
    grid: read('--grid'),
    accent: read('--accent'),
    hatch: read('--hatch'),
    noValue: read('--no-value'),
    bad: read('--bad'),
    badGround: read('--bad-bg'),
    severities: {
      warning: { ground: read('--warning-cell'), ink: read('--on-warning-cell') },
      critical: { ground: read('--critical-cell'), ink: read('--on-critical-cell') },
    },
    series: Array.from({ length: SERIES_COLOURS }, (_, i) => read(`--series-${i + 1}`)),
  };
}
