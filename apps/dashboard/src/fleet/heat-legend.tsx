import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Ends } from '../format/axis.ts';
import { formatTicks } from '../format/units.ts';
import { palette } from '../theme.ts';
import type { FleetMetric } from './fleet-metrics.ts';
import { paintLook, type CellLook } from './fleet-painter.ts';
import { heatColour } from './heat-scale.ts';
import { formatThreshold, SEVERITIES, type Thresholds } from './thresholds.ts';

const SCALE = { width: 100, height: 10 };
const SWATCH = { x: 0, y: 0, width: 20, height: 16 };
/** The position on the colour scale that the sample swatches use. */
const SOME_RATIO = 0.4;

/** The cell markings other than colour, painted exactly as on the map. */
const MARKS: readonly (readonly [label: string, look: CellLook])[] = [
  ['offline', { status: 'offline', ratio: undefined, demo: false }],
  ['late', { status: 'late', ratio: SOME_RATIO, demo: false }],
  ['alert', { status: 'online', ratio: undefined, demo: false, alert: 'critical' }],
  ['demo', { status: 'online', ratio: SOME_RATIO, demo: true }],
];

export interface HeatLegendProps {
  readonly metric: FleetMetric;
  readonly scale: Ends;
  readonly thresholds: Thresholds | undefined;
}

/** The legend for the map's colours and markings. */
export function HeatLegend({ metric, scale, thresholds }: HeatLegendProps): JSX.Element {
  const [low, high] = formatTicks([scale.low, scale.high], metric.unit);
  return (
    <p class="heat-legend">
      <span>{low}</span>
      <Scale />
      <span>{high}</span>
      {thresholds &&
        SEVERITIES.slice(thresholds.warning === thresholds.critical ? 1 : 0).map((severity) => (
          <span key={severity} class="mark threshold">
            <Swatch look={{ status: 'online', ratio: undefined, demo: false, severity }} />
            <span class="visually-hidden">{severity}</span>{' '}
            {formatThreshold(thresholds, severity, metric.unit)}
          </span>
        ))}
      {MARKS.map(([label, look]) => (
        <span key={label} class="mark">
          <Swatch look={look} /> {label}
        </span>
      ))}
    </p>
  );
}

function Scale(): JSX.Element {
  const { theme } = palette.value;
  return (
    <Painting
      {...SCALE}
      paint={(context) => {
        for (let x = 0; x < SCALE.width; x++) {
          context.fillStyle = heatColour(theme, x / (SCALE.width - 1));
          context.fillRect(x, 0, 1, SCALE.height);
        }
      }}
    />
  );
}

function Swatch({ look }: { readonly look: CellLook }): JSX.Element {
  const colours = palette.value;
  const { width, height } = SWATCH;
  return (
    <Painting width={width} height={height} paint={(context) => paintLook(context, colours, look, SWATCH)} />
  );
}

interface PaintingProps {
  readonly width: number;
  readonly height: number;
  paint(context: CanvasRenderingContext2D): void;
}

/** A small canvas at device resolution that is repainted when the theme changes. */
function Painting({ width, height, paint }: PaintingProps): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  const colours = palette.value;
  useEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (!context) return;
    context.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    context.clearRect(0, 0, width, height);
    paint(context);
  }, [colours]);
  return (
    <canvas
      ref={canvas}
      width={width * devicePixelRatio}
      height={height * devicePixelRatio}
      style={{ width: `${width}px`, height: `${height}px` }}
      aria-hidden="true"
    />
  );
}
