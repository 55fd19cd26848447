//! A fake of Stripe.
