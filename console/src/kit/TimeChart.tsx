import { useComputedColorScheme, useMantineTheme } from "@mantine/core";
import { useElementSize } from "@mantine/hooks";
import { useEffect, useEffectEvent, useRef } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { locale, t } from "../i18n";
import { NO_VALUE, formatDate, formatDateTime, formatNumber, formatTime } from "./format";

export interface ChartSeries {
  label: string;
  values: (number | null)[];
  /** A Mantine colour name. */
  color?: string;
  /** Bars of several series overlap, so the larger series comes first. */
  kind?: "line" | "area" | "bars";
}

interface Props {
  /** Describes the chart for screen readers. */
  label: string;
  /** Ascending times in milliseconds, one for each value of a series. */
  times: number[];
  series: ChartSeries[];
  format?: (value: number) => string;
  height?: number;
  /** The times stand for the hours of any day, so the legend names no date. */
  isTimeOfDay?: boolean;
}

const COLORS = ["brand", "teal", "orange", "grape", "cyan", "pink"];
const DAY_S = 86_400;
/** The steps of an axis that shows counts. */
const WHOLE_STEPS = Array.from({ length: 13 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat();

const isDaily = ({ data: [times] }: uPlot) => (times[1] ?? Infinity) - (times[0] ?? 0) > DAY_S * 0.9;

function timeLabels(_plot: uPlot, ticks: number[], _axis: number, _space: number, step: number) {
  const options: Intl.DateTimeFormatOptions =
    step >= DAY_S ? { month: "short", day: "numeric" } : { timeStyle: "short" };
  return ticks.map((tick) => new Date(tick * 1000).toLocaleString(locale, options));
}

function chartOptions(props: Props, colors: string[], isDark: boolean) {
  const { series, height = 240, format = formatNumber, isTimeOfDay } = props;
  const axis = {
    stroke: isDark ? "#a3acbd" : "#566074",
    ticks: { show: false },
    font: `12px ${getComputedStyle(document.body).fontFamily}`,
  };
  const showTime = (plot: uPlot, time: number | null) =>
    time === null ? NO_VALUE : (isTimeOfDay ? formatTime : isDaily(plot) ? formatDate : formatDateTime)(time * 1000);
  const lines = series.map(({ label, kind = "area" }, index): uPlot.Series => ({
    label,
    stroke: colors[index],
    width: kind === "bars" ? 0 : 2,
    fill: { line: undefined, area: `${colors[index]}1f`, bars: colors[index] }[kind],
    paths: kind === "bars" ? uPlot.paths.bars?.({ size: [0.7, 40], radius: 0.15 }) : undefined,
    points: kind === "bars" ? { show: false } : { size: 5 },
    value: (_plot, value) => (value === null ? NO_VALUE : format(value)),
  }));
  const isWhole = series.every(({ values }) => values.every((value) => Number.isInteger(value ?? 0)));
  const valueRange: uPlot.Range.Function = (_plot, min, max) => [Math.min(0, min * 1.1), max > 0 ? max * 1.1 : 1];
  // Half a step on each side keeps the first and the last bar whole.
  const timeRange: uPlot.Range.Function = ({ data: [times] }, min, max) => {
    const margin = times.length > 1 ? (max - min) / (times.length - 1) / 2 : DAY_S / 2;
    return [min - margin, max + margin];
  };
  return {
    height,
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { x: { range: timeRange }, y: { range: valueRange } },
    series: [{ label: t("Time"), value: showTime }, ...lines],
    axes: [
      { ...axis, grid: { show: false }, space: 80, size: 32, values: timeLabels },
      {
        ...axis,
        grid: { stroke: isDark ? "#2b3242" : "#e9ecf2", width: 1 },
        size: (_plot, labels) => 20 + 7 * Math.max(2, ...(labels ?? []).map((label) => label.length)),
        ...(isWhole && { incrs: WHOLE_STEPS }),
        values: (_plot, ticks) => ticks.map((tick) => format(tick)),
      },
    ],
  } satisfies Partial<uPlot.Options>;
}

export function TimeChart(props: Props) {
  const { ref, width } = useElementSize<HTMLDivElement>();
  const target = useRef<HTMLDivElement>(null);
  const theme = useMantineTheme();
  const isDark = useComputedColorScheme() === "dark";
  const draw = useEffectEvent((element: HTMLElement) => {
    const names = props.series.map(({ color }, index) => color ?? COLORS[index % COLORS.length] ?? "brand");
    const colors = names.map((name) => theme.colors[name]?.[isDark ? 4 : 6] ?? name);
    const data: uPlot.AlignedData = [props.times.map((time) => time / 1000), ...props.series.map((one) => one.values)];
    return new uPlot({ ...chartOptions(props, colors, isDark), width }, data, element);
  });
  // Callers pass new arrays on each render, so the content decides when to redraw.
  const content = JSON.stringify([props.times, props.series, props.height]);
  useEffect(() => {
    if (!target.current || width === 0) return;
    const plot = draw(target.current);
    return () => plot.destroy();
  }, [content, width, isDark]);
  return (
    <div ref={ref} className="time-chart" role="img" aria-label={props.label}>
      <div ref={target} style={{ minHeight: (props.height ?? 240) + 30 }} />
    </div>
  );
}
