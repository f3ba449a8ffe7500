//! How the values of fields become those of prost, and back.

use std::time::{Duration, SystemTime};

use super::Json;
use crate::Error;
use crate::client::{epoch_millis, millis, time_of};

pub(super) trait IntoWire<W> {
    fn into_wire(self) -> Result<W, Error>;
}

pub(super) trait FromWire<W> {
    fn from_wire(wire: W) -> Self;
}

impl<W, T: IntoWire<W>> IntoWire<Option<W>> for Option<T> {
    fn into_wire(self) -> Result<Option<W>, Error> {
        self.map(T::into_wire).transpose()
    }
}

impl<W, T: FromWire<W>> FromWire<Option<W>> for Option<T> {
    fn from_wire(wire: Option<W>) -> Self {
        wire.map(T::from_wire)
    }
}

impl<W, T: IntoWire<W>> IntoWire<Vec<W>> for Vec<T> {
    fn into_wire(self) -> Result<Vec<W>, Error> {
        self.into_iter().map(T::into_wire).collect()
    }
}

impl<W, T: FromWire<W>> FromWire<Vec<W>> for Vec<T> {
    fn from_wire(wire: Vec<W>) -> Self {
        wire.into_iter().map(T::from_wire).collect()
    }
}

impl<W: TryFrom<i64>> IntoWire<W> for Duration {
    fn into_wire(self) -> Result<W, Error> {
        millis(self).try_into().map_err(|_| Error::invalid(format!("expected a duration of up to 24 days, but got {self:?}")))
    }
}

impl<W: TryInto<u64>> FromWire<W> for Duration {
    fn from_wire(wire: W) -> Self {
        Self::from_millis(wire.try_into().unwrap_or(0))
    }
}

impl IntoWire<i64> for SystemTime {
    fn into_wire(self) -> Result<i64, Error> {
        Ok(epoch_millis(self))
    }
}

impl FromWire<i64> for SystemTime {
    fn from_wire(wire: i64) -> Self {
        time_of(wire)
    }
}

impl IntoWire<String> for Json {
    fn into_wire(self) -> Result<String, Error> {
        self.text()?;
        Ok(self.text)
    }
}

impl FromWire<String> for Json {
    fn from_wire(text: String) -> Self {
        Self { text, ..Self::default() }
    }
}

pub(super) fn one_of<W>(names: &str, members: impl IntoIterator<Item = Option<W>>) -> Result<Option<W>, Error> {
    let mut given = members.into_iter().flatten();
    match (given.next(), given.next()) {
        (only, None) => Ok(only),
        _ => Err(Error::invalid(format!("expected at most one of {names}, but got several"))),
    }
}
