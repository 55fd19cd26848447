import { useEffect } from "react";
import { Link } from "wouter";
import type { Session } from "../api";

const Mark = () => (
  <svg width={28} height={28} viewBox="0 0 28 28" aria-hidden style={{ flex: "none" }}>
    <rect width={28} height={28} rx={8} fill="var(--mantine-primary-color-filled)" />
    <g fill="none" stroke="#fff" strokeWidth={2}>
      <circle cx={10.5} cy={14} r={5} />
      <circle cx={17.5} cy={14} r={5} opacity={0.7} />
    </g>
  </svg>
);

/** Puts the brand's icon, or else its logo, on the browser's tab. */
export function useBrandIcon(brand?: Session["brand"]) {
  const icon = brand?.icon || brand?.logo;
  useEffect(() => {
    for (const link of document.querySelectorAll<HTMLLinkElement>("link[rel$=icon]")) {
      link.dataset.standard ??= link.href;
      link.href = icon || link.dataset.standard;
    }
  }, [icon]);
}

/** The product's logo and name, or the reseller's. Pages outside the router set `reloads`. */
export function Brand({ brand, reloads }: { brand?: Session["brand"]; reloads?: boolean }) {
  useBrandIcon(brand);
  const logo = brand?.logo || brand?.icon;
  const Home = reloads ? "a" : Link;
  return (
    <Home href="/" className="brand">
      {logo ? <img src={logo} alt="" /> : <Mark />}
      <span>{brand?.name || "Tandem"}</span>
    </Home>
  );
}
