//! Methods that do nothing, and exist so that programs which call them still compile. What they once selected is now the only behaviour.

/// An argument of the methods `edition`, which do nothing.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Edition {
    E2027,
}

#[doc(hidden)]
impl crate::ClientBuilder {
    pub fn edition(self, _: Edition) -> Self {
        self
    }
}

#[doc(hidden)]
impl crate::Worker {
    pub fn edition(self, _: Edition) -> Self {
        self
    }

    pub fn strict_steps(self) -> Self {
        self
    }
}

#[cfg(feature = "testing")]
#[doc(hidden)]
impl<Out> crate::testing::TestRun<Out> {
    pub fn edition(&mut self, _: Edition) -> &mut Self {
        self
    }
}
