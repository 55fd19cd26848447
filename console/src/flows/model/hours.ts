// Opening hours (`Mon-Fri 09:00-17:30`) and holidays (`2027-03-26`, or `12-25` for every year).

export function hoursError(entry: string): string | undefined {
  const [from, to] = entry.split(" ")[1]?.split("-") ?? [];
  if (!from || !to) return "Enter an opening time and a closing time.";
  return from === to ? "The opening time and the closing time must differ." : undefined;
}

export function describeHoliday(entry: string): string {
  const isYearly = entry.length === "12-25".length;
  // 2024 is a leap year, so it has every day that can recur.
  const date = new Date(`${isYearly ? "2024-" : ""}${entry}T12:00`);
  const day = date.toLocaleDateString("en-GB", { day: "numeric", month: "long" });
  return isYearly ? `${day}, every year` : `${day} ${date.getFullYear()}`;
}
