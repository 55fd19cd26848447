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

/** The product's logo and name, or the reseller's. Pages outside the router set `reloads`. */
export function Brand({ brand, reloads }: { brand?: Session["brand"]; reloads?: boolean }) {
  const Home = reloads ? "a" : Link;
  return (
    <Home href="/" className="brand">
      {brand?.logo ? <img src={brand.logo} alt="" /> : <Mark />}
      <span>{brand?.name || "Tandem"}</span>
    </Home>
  );
}
