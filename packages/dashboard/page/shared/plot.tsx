import type { ComponentChildren } from "preact";
import { clockTime } from "./format.ts";

export const percent = (share: number): string => `${100 * share}%`;

/**
 * A plot's frame and axes. The labels are HTML and the marks are positioned in percent, so the plot
 * is not distorted at any width.
 */
export function Plot(props: { title: string; summary: ComponentChildren; top: string; fromMs: number; toMs: number; children: ComponentChildren }) {
  return (
    <figure>
      <figcaption>
        {props.title} <small>{props.summary}</small>
      </figcaption>
      <div class="axis y note">
        <span>{props.top}</span>
        <span>0</span>
      </div>
      <svg role="img" aria-label={`${props.title}, at most ${props.top}`}>{props.children}</svg>
      <div class="axis x note">
        <span>{clockTime(props.fromMs)}</span>
        <span>{clockTime(props.toMs)}</span>
      </div>
    </figure>
  );
}
