//! porting.
