// Checks that several forms share. Each returns a message, or false if the value is valid or empty.

export const badAmount = (amount?: string | null) =>
  !!amount && !/^\d+(\.\d{1,6})?$/.test(amount) && "Enter an amount such as 0.012, with up to six decimal places.";

export const badName = (name?: string | null) =>
  !!name && !/^[a-z0-9-]{1,63}$/.test(name) && "Use lower-case letters, digits and hyphens, up to 63.";
