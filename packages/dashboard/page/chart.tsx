import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Sample } from "./state.ts";

export interface Line {
  readonly label: string;
  readonly field: keyof Sample;
  /** Name of the colour in the style sheet. */
  readonly color: string;
}

const HEIGHT = 150;

function timeOf(seconds: number): string {
  return new Date(seconds * 1_000).toLocaleTimeString(undefined, { hour12: false });
}

/** Lines over time. The colours are the page's, and change with its theme. */
export function Chart(props: { title: string; lines: readonly Line[]; samples: readonly Sample[]; theme: string }) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const { title, lines, samples, theme } = props;

  useEffect(() => {
    const element = host.current;
    if (element === null) return;
    // A canvas does not understand light-dark(), so the browser resolves each colour first.
    const color = (name: string): string => {
      element.style.color = `var(--${name})`;
      const resolved = getComputedStyle(element).color;
      element.style.color = "";
      return resolved;
    };
    const axis = { stroke: color("quiet"), grid: { stroke: color("line"), width: 1 }, ticks: { show: false } };
    const made = new uPlot(
      {
        width: Math.max(200, element.clientWidth),
        height: HEIGHT,
        cursor: { drag: { x: false, y: false } },
        scales: { y: { range: (_u, _min, max) => [0, Math.max(1, max * 1.1)] } },
        axes: [
          { ...axis, space: 90, values: (_u, seconds) => seconds.map(timeOf) },
          { ...axis, size: 44 },
        ],
        series: [
          { value: (_u: uPlot, seconds: number | null) => (seconds === null ? "–" : timeOf(seconds)) },
          ...lines.map((line) => ({
            label: line.label,
            stroke: color(line.color),
            width: 2,
            points: { show: false },
            value: (_u: uPlot, value: number | null) => (value === null ? "–" : value.toFixed(1)),
          })),
        ],
      },
      [[], ...lines.map(() => [])],
      element,
    );
    plot.current = made;
    const resize = new ResizeObserver(() =>
      made.setSize({ width: Math.max(200, element.clientWidth), height: HEIGHT }),
    );
    resize.observe(element);
    return () => {
      resize.disconnect();
      made.destroy();
      plot.current = null;
    };
  }, [theme, lines]);

  useEffect(() => {
    const times = samples.map(({ atSeconds }) => atSeconds);
    plot.current?.setData([times, ...lines.map(({ field }) => samples.map((one) => one[field]))]);
  }, [samples, theme]);

  return (
    <figure>
      <figcaption>{title}</figcaption>
      <div ref={host} role="img" aria-label={title} />
    </figure>
  );
}
